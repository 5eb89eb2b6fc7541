#!/bin/sh
# old-release.sh FOLDER COMMIT builds an earlier release from the history of this clone, with the packages of its own lock file.
set -eu
folder=$1
clone=$(dirname "$0")/../..
if ! git -C "$clone" cat-file -e "$2"; then
  echo "this clone lacks the commit $2; run: git fetch --unshallow" >&2
  exit 1
fi
rm -rf "$folder.new"
mkdir -p "$folder.new"
trap 'rm -rf "$folder.new"' EXIT
git -C "$clone" archive "$2" | tar -x -C "$folder.new"
cd "$folder.new"
npm ci --prefer-offline --no-audit --no-fund
npm run build
chmod -R a+rX .
mv "$folder.new" "$folder"
