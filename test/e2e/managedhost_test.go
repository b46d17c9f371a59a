//go:build e2e && (iac || faults)

package e2e

// managedHostSetup gives a host of the test bed its own /etc, /usr/local/bin, /var/lib and home of root, an SSH server,
// and a stand-in for systemd. $1 has the keys, and $2 is the stand-in.
const managedHostSetup = `set -e
cd "$HOST_DATA"
mkdir -p etc work bin lib home /run/systemd/system /run/sshd
cp /etc/hosts /etc/hostname /etc/resolv.conf etc
cp "$2" bin/systemctl
bed=${HOST_DATA%/*/data}
mount --make-rprivate /
mount -t overlay overlay -o "lowerdir=/etc,upperdir=$PWD/etc,workdir=$PWD/work" /etc
mount --bind bin /usr/local/bin
mount --bind home /root
mkdir "lib/${bed##*/}" /run/lib
mount --bind lib /run/lib
mount --rbind "$bed" "/run/lib/${bed##*/}"
mount --rbind /run/lib /var/lib
mount --make-rshared /
/usr/sbin/sshd -f /dev/null -h "$1/host" -o "AuthorizedKeysFile $1/client.pub" -o StrictModes=no -o UsePAM=no \
  -o PasswordAuthentication=no -o 'Subsystem sftp internal-sftp' </dev/null >/run/sshd.log 2>&1`
