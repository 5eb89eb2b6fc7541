#!/bin/sh
# nest-project.sh FOLDER creates a new project with the Nest CLI, as a user would, and adds the packages of the example thumbnails.
set -eu
folder=$1
rm -rf "$folder.new"
mkdir -p "$folder.new"
trap 'rm -rf "$folder.new"' EXIT
cd "$folder.new"
npx --yes @nestjs/cli@12.1.0 new app --package-manager npm --skip-git --skip-install </dev/null
cd app
npm install --no-audit --no-fund @nestjs/config@12.1.2 sharp@0.35.6
chmod -R a+rX .
mv "$folder.new/app" "$folder"
