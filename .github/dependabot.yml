version: 2
updates:
  - package-ecosystem: npm
    directories: [/, /docs]
    schedule:
      interval: weekly
    # Most malicious versions are withdrawn within days.
    cooldown:
      default-days: 7
    commit-message:
      prefix: build
    # The packages of each family work only with matching versions.
    groups:
      nest:
        patterns: ['@nestjs/*']
      opentelemetry:
        patterns: ['@opentelemetry/*']
      others:
        patterns: ['*']
        exclude-patterns: ['@nestjs/*', '@opentelemetry/*']
        update-types: [minor, patch]
    ignore:
      # The types must describe the oldest supported Node.js.
      - dependency-name: '@types/node'
        update-types: ['version-update:semver-major']

  - package-ecosystem: github-actions
    directories: [/, /.github/actions/prepare]
    schedule:
      interval: weekly
    commit-message:
      prefix: ci
    groups:
      actions:
        patterns: ['*']
