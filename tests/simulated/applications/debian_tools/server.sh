#!/usr/bin/env bash
# server.sh <SCRIPT: runs the script with Debian's real tools, on a server like the simulator's n1.
# It has private namespaces without a network, and empty file systems wherever the script writes. ssh starts sshd on a pipe.
set -euo pipefail
if [ $$ != 1 ]; then
    users=()
    [ "$(id -u)" = 0 ] || users=(--map-auto --map-root-user)
    exec unshare "${users[@]}" --mount --net --uts --ipc --pid --fork --kill-child --mount-proc bash "$0"
fi
export PATH=/usr/sbin:/usr/bin
cd /
umask 022
hostname n1
mount -t tmpfs -o mode=755 none /run
mkdir -p /run/etc/{ssh,security,default,profile.d,systemd/system} /run/{sshd,units}
cp -r /etc/{pam.d,login.defs,profile,ld.so.cache,alternatives} /run/etc
cp -r /usr/libexec/sudo /run/plugins
cp /lib/systemd/system/{etcd.service,*.target} /run/units
mkdir -p /run/var/{log,tmp,lib/etcd,lib/dpkg}
cp /var/lib/dpkg/status /run/var/lib/dpkg
mount --bind /run/plugins /usr/libexec/sudo
mount --bind /run/units /lib/systemd/system
mount --bind /run/etc /etc
mount --bind /run/var /var
for directory in /root /home /tmp; do mount -t tmpfs -o mode=755 none $directory; done
mount -t devpts -o ptmxmode=666 none /dev/pts
mount --bind /dev/pts/ptmx /dev/ptmx
chmod 1777 /tmp

for account in root:0:/root:/bin/bash etcd:101:/var/lib/etcd:/usr/sbin/nologin sshd:102:/run/sshd:/bin/false \
    admin:1000:/home/admin:/bin/bash; do
    IFS=: read -r name id home shell <<<"$account"
    echo "$name:x:$id:$id::$home:$shell" >>/etc/passwd
    echo "$name:x:$id:" >>/etc/group
    echo "$name:*:19000::::::" >>/etc/shadow
done
install -d -o admin /home/admin
touch /etc/{environment,default/locale,security/{pam_env,limits}.conf} /root/.hushlogin
sed -i '/pam_systemd\|pam_loginuid\|pam_limits\|pam_motd/d' /etc/pam.d/*
echo 127.0.0.1 n1 >/etc/hosts
printf '%s\n' 'Defaults env_reset, !fqdn, secure_path="/usr/sbin:/usr/bin"' 'ALL ALL=(ALL:ALL) NOPASSWD: ALL' >/etc/sudoers
ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/key
printf '%s\n' 'HostKey /etc/ssh/key' 'AuthorizedKeysFile /etc/ssh/key.pub' 'StrictModes no' 'UsePAM yes' \
    'AcceptEnv LANG LC_*' 'Subsystem sftp /usr/lib/openssh/sftp-server' >/etc/ssh/sshd_config
printf '%s\n' 'ProxyCommand /usr/sbin/sshd -i' 'IdentityFile /etc/ssh/key' 'SendEnv LANG LC_*' \
    'KexAlgorithms curve25519-sha256' >/etc/ssh/ssh_config
echo "n1 $(cat /etc/ssh/key.pub)" >/etc/ssh/ssh_known_hosts
systemctl --root=/ --quiet enable etcd
cat >/run/script
env -i PATH=$PATH HOME=/root USER=root LOGNAME=root SHELL=/bin/bash SYSTEMD_OFFLINE=1 bash /run/script
