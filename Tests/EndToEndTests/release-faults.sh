#!/usr/bin/env bash
# Tests how releases fail. Uses empty images for two architectures, and registries on this machine.
#
#   release-faults.sh DIRECTORY VERSION     DIRECTORY is an empty working directory
set -euo pipefail
export HOME=$1
version=$2 pids=()
trap 'kill "${pids[@]}"' EXIT
clone=$HOME/clone

commit() {
  git -C "$clone" add --all
  git -C "$clone" -c user.name=test -c user.email=test@example.org commit --quiet --allow-empty --message test
}
# Use the current files of this checkout. Omit its tags, because a release tag would not point to the new commit.
git clone --quiet --shared --no-tags . "$clone"
git ls-files -co --exclude-standard | tar -cf - --ignore-failed-read -T - 2>/dev/null | tar -C "$clone" -xf -
mkdir "$clone/.build"
ln -s "$PWD/.build/programs" "$clone/.build/"
commit

parts() { # Creates the parts of a release for the current commit in the given directory.
  local arch layout
  mkdir -p "$HOME/$1"
  for arch in amd64 arm64; do
    layout=$HOME/$1-$arch
    umoci init --layout "$layout"
    umoci new --image "$layout:v$version"
    umoci config --image "$layout:v$version" --os linux --architecture "$arch" --created 2026-01-01T00:00:00Z --no-history \
      --config.label "org.opencontainers.image.version=$version" \
      --config.label "org.opencontainers.image.revision=$(git -C "$clone" rev-parse HEAD)"
    umoci gc --layout "$layout" 2>/dev/null
    tar -C "$layout" -cf "$HOME/$1/metallb-linux-$arch.tar" .
    cp "$HOME/$1"/{metallb,must-gather}"-linux-$arch.tar"
    tar -C "$clone" -czf "$HOME/$1/kubectl-metallb-linux-$arch.tar.gz" LICENSE
    echo '{}' >"$HOME/$1/contents-linux-$arch.spdx.json"
  done
}
registry() { # PORT LIMIT [STORAGE]: one that cannot write files of more than LIMIT KB
  cat >"$HOME/$1.yaml" <<END
version: 0.1
storage: {filesystem: {rootdirectory: $HOME/registry-$1}${3:-}}
http: {addr: "127.0.0.1:$1"}
log: {level: error, accesslog: {disabled: true}}
END
  (ulimit -f "$2" && exec docker-registry serve "$HOME/$1.yaml") >"$HOME/$1.log" 2>&1 &
  pids+=($!)
  until curl --silent --fail --noproxy '*' "http://127.0.0.1:$1/v2/"; do sleep 0.1; done
}
release() { # PORT PARTS
  (cd "$clone" && hack/release "$version" --registry "localhost:$1/lab" --parts "$HOME/$2" --output "$HOME/out-$1")
}
refuses() { # TEXT PORT PARTS
  local text
  if text=$(release "$2" "$3" 2>&1); then echo "expected \"$1\", and there is a release" && exit 1; fi
  case $text in *"$1"*) ;; *) echo "expected \"$1\": $text" && exit 1 ;; esac
}
absent() { # PORT: nothing that people could take
  [ ! -e "$HOME/out-$1" ]
  ! curl --silent --noproxy '*' "http://127.0.0.1:$1/v2/lab/metallb-bundle/tags/list" | grep -F "v$version"
}

"$clone/hack/release" "$version" --registry localhost:5081/lab --check
for invalid in '' http://localhost/lab localhost/Lab; do
  (! "$clone/hack/release" "$version" --registry "$invalid" --check 2>&1) | grep -F 'variable REGISTRY'
done

registry 5081 unlimited
parts first
release 5081 first >/dev/null
grep -F 'linux-amd64, linux-arm64. This release is not signed.' "$HOME/out-5081/NOTES.md"
# Each catalog refers to its own bundle by digest, and contains no placeholder image.
for suffix in '' -openshift; do
  digest=$(awk -v tag="localhost:5081/lab/metallb-bundle:v$version$suffix" '$1 == tag { print $2 }' "$HOME/out-5081/digests.txt")
  grep -qxF "image: localhost:5081/lab/metallb-bundle@$digest" "$HOME/out-5081/metallb-catalog$suffix.yaml"
  if grep -F localhost/metallb "$HOME/out-5081/metallb-catalog$suffix.yaml"; then exit 1; fi
done
cp -r "$HOME/out-5081" "$HOME/before"
git -C "$clone" tag "v$version"
release 5081 first >/dev/null
echo changed >>"$clone/LICENSE"
refuses 'changes: LICENSE' 5081 first
commit
refuses 'points to a different commit' 5081 first
git -C "$clone" tag --delete "v$version"
refuses "commit $(git -C "$clone" rev-parse HEAD^)" 5081 first
parts second
refuses "localhost:5081/lab/metallb-bundle:v$version already exists" 5081 second
diff -r "$HOME/before" "$HOME/out-5081"

# A release for one architecture does not mention the other in its manifests, catalogs, bundles or chart values.
if [ "$(uname -m)" = aarch64 ]; then missing=amd64; else missing=arm64; fi
registry 5085 unlimited
parts single
rm "$HOME/single/"*"-$missing".*
release 5085 single >/dev/null
mentions() { # PORT: counts the lines that mention the missing architecture
  {
    cat "$HOME/out-$1"/metallb-*.yaml
    find "$HOME/registry-$1" -name data -exec tar -xzOf {} --wildcards '*/values.yaml' '*.clusterserviceversion.yaml' ';' 2>/dev/null
  } | grep -c "$missing"
}
[ "$(mentions 5081)" -gt 0 ]
[ "$(mentions 5085)" = 0 ]

registry 5082 unlimited ', maintenance: {readonly: {enabled: true}}'
refuses 'no tags were set' 5082 second
absent 5082
# The disk fills up while the bundle is being written.
registry 5083 8
refuses 'no tags were set' 5083 second
absent 5083
refuses 'connection refused' 5084 second
[ ! -e "$HOME/out-5084" ]
echo "all faults were refused"
