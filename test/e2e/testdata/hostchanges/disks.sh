. "$(dirname "$0")/common.sh"
big=$PWD/big
mkdir disk big private
mount -t tmpfs -o size=64m disk disk
mount --bind disk big
mkdir big/photos big/music
echo holiday >big/photos/a
echo song >big/music/a
deploy blog
export PAAS_APP=blog

# A volume on the disk starts with the image's files, and belongs to its user.
says 'no node offers' paas volumes create data --disk "$big"
says 'system directory' paas nodes offer /var/run
says 'belongs to paas or Docker' paas nodes offer "$HOST_DATA/.."
paas nodes offer big
paas volumes create data --disk "$big/"
paas volumes attach data /www
says from-image inside blog 'echo first >/www/note && cat /www/index.html'
grep first big/paas-volumes/*/note

# Moves and restores keep the data and the disk.
paas volumes move data --disk default
paas volumes destroy data-old --confirm data-old
fails ls big/paas-volumes/*
paas volumes move data --disk "$big"
paas volumes backup data
paas volumes restore data --in-place --yes
says "disk $big" paas volumes info data
says first inside blog 'cat /www/note'

# An existing directory keeps its owner and its files.
says 'another volume' paas volumes create all --directory "$big"
says 'no such file' paas volumes create typo --directory "$big/fotos"
paas volumes create photos --directory "$big/photos"
paas volumes attach photos /photos
says holiday inside blog 'cat /photos/a'
test "$(stat -c %u big/photos)" = 0
paas volumes backup photos
says 'never replaces' paas volumes restore photos --in-place --yes

# Without the disk, or with a link in place of the directory, the app waits.
paas ps stop
eventually umount big # the node opens the directory once more after the stop
mkdir big/photos
paas ps start --detach
eventually says 'is not mounted' paas ps
fails ls big/paas-volumes
mv disk/photos disk/moved
ln -s "$PWD/private" disk/photos
mount --bind disk big
eventually says 'symbolic link' paas ps
rm big/photos
mv big/moved big/photos
eventually says holiday inside blog 'cat /photos/a'
paas volumes detach photos
paas volumes destroy photos --confirm photos
grep holiday big/photos/a

# Compose mounts directories, but not in a clone.
unset PAAS_APP
mkdir media && cd media
cat >compose.yaml <<END
name: media
services:
  web:
    image: busybox
    command: httpd -f -p 80 -h /photos
    ports: ["80"]
    volumes: ["$big/photos:/photos:ro", "music:/music", "cache:/cache"]
volumes:
  music: {driver_opts: {type: none, o: bind, device: "$big/music"}}
  cache: {x-paas: {disk: "$big"}}
END
paas apply --yes
says song inside media-web 'cat /photos/a && ! touch /photos/b && cat /music/a'
says 'another volume' paas volumes create theirs --directory "$big/music" -a blog
paas projects clone media staging --yes
inside media-staging-web 'test ! -e /music/a && test ! -e /photos/a'
ln -s "$big" "$HOST_DATA/offered"

# The alert disk-full reads this metric.
eventually says "$big" paas metrics paas_node_filesystem_free_bytes
