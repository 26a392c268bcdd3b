# Sourced by the scripts of CI.

as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi; }

# apt_install PACKAGE ...: installs the missing ones. The tests start servers of their own, so the services of the packages do not start.
apt_install() (
    missing=()
    for package in "$@"; do
        [ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
    done
    [ ${#missing[@]} -gt 0 ] || exit 0
    policy=/usr/sbin/policy-rc.d
    if [ ! -e $policy ]; then
        # 101 means "forbidden by policy"
        printf '#!/bin/sh\nexit 101\n' | as_root tee $policy >/dev/null
        trap 'as_root rm -f $policy' EXIT
        as_root chmod 755 $policy
    fi
    as_root apt-get -qq update &&
        as_root env DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends "${missing[@]}" >/dev/null
)

# apt_unpack DIRECTORY RELEASE ARCHITECTURE PACKAGE ...: replaces a directory with the files of packages of any release of Debian.
apt_unpack() (
    root=$(realpath -m "$1") release=$2 architecture=$3
    # shellcheck disable=SC2016
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
    [ -n "$mirror" ] || { echo "apt knows no mirror of Debian: run apt-get update" >&2; exit 1; }
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    cd "$work"
    mkdir -p lists/partial
    # the downloads of root run as this user
    [ "$(id -u)" != 0 ] || chown _apt .
    echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg target=Packages] $mirror $release main" > sources.list
    apt=(apt-get -qq -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=/dev/null -o "Dir::State::Lists=$work/lists"
        -o Dir::State::Status=/dev/null -o "Dir::Cache=$work" -o "APT::Architecture=$architecture" -o "APT::Architectures=$architecture")
    "${apt[@]}" update
    "${apt[@]}" download "${@:4}"
    rm -rf "$root"
    mkdir -p "$root"
    for package in *.deb; do dpkg-deb --extract "$package" "$root"; done
)
