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
