#!/bin/sh
# bundler-projects.sh FOLDER creates a new project with the generator of Nx, and one with that of Next.js, as a user would.
set -eu
folder=$1
rm -rf "$folder.new"
mkdir -p "$folder.new"
trap 'rm -rf "$folder.new"' EXIT
cd "$folder.new"
export CI=1 NX_DAEMON=false NX_NO_CLOUD=true NEXT_TELEMETRY_DISABLED=1
npx --yes create-nx-workspace@23.2.1 nx --preset=nest --appName=api --nxCloud=skip --docker=false --e2eTestRunner=none \
  --unitTestRunner=none --linter=none --skipGit --interactive=false --pm=npm </dev/null
npx --yes create-next-app@16.4.3 next-app --ts --app --no-tailwind --no-eslint --no-src-dir --use-npm --disable-git --empty --yes </dev/null
chmod -R a+rX .
mv "$folder.new" "$folder"
