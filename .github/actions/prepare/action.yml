name: Prepare the test container
description: Lets Git and the sandbox for scripts work in a privileged container on an Ubuntu runner.
runs:
  using: composite
  steps:
    # Ubuntu restricts user namespaces with AppArmor, also in containers. The tests create them as many users. The job `apparmor` keeps the restriction.
    - run: echo 0 > /proc/sys/kernel/apparmor_restrict_unprivileged_userns
      shell: bash
    # The clone belongs to the user of the runner, and the tests run as root.
    - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      shell: bash
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
