. "$(dirname "$0")/common.sh"
deploy early

# The host gets IPv6 from a router with a web server, while an app runs. Its firewall drops forwarded packets, as ufw does.
docker run -d --name outside --network none busybox sh -c 'echo over-six >/index.html; exec httpd -f -p 80 -h /'
pid=$(docker inspect -f '{{.State.Pid}}' outside)
outside() { nsenter -t "$pid" -n "$@"; }
ip6tables -P FORWARD DROP
ip link add uplink type veth peer name router netns "$pid"
outside sysctl -q net.ipv6.conf.router.accept_dad=0 net.ipv6.conf.router.disable_ipv6=0 net.ipv6.conf.all.forwarding=1
outside ip link set router up
outside ip address add 2001:db8:1::1/64 dev router
outside ip address add 2001:db8:2::1/128 dev router
ip link set uplink up
ip address add 2001:db8:1::2/64 dev uplink nodad
advertise() {
  outside perl -MSocket=:all -e 'socket S, AF_INET6, SOCK_RAW, 58; setsockopt S, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, 255;
    send S, pack("CCnCCnNN", 134, 0, 0, 64, 0, 1800, 0, 0), 0, pack_sockaddr_in6(0, inet_pton(AF_INET6, "ff02::1"))'
  says 'proto ra' ip -6 route show default
}
eventually advertise
get='timeout 3 wget -qO-'
eventually says over-six inside early "$get http://[2001:db8:2::1]/"
says 'proto ra' ip -6 route show default
ip -6 route del default
eventually advertise

# A new container has IPv6 for its first connection.
deploy late "$get http://[2001:db8:2::1]/ >/tmp/first"
says over-six inside late 'cat /tmp/first'

# Neither another container nor the outside reaches a container, and that reaches no service of the host.
ip6tables -P FORWARD ACCEPT
address() { inside late "ip -6 -o address show dev eth0 scope $1" | sed 's,.*inet6 \([^/]*\).*,\1,'; }
port=$(inside late 'echo $PORT')
late="http://[$(address global)]:$port/"
says from-image curl -sm3 --noproxy '*' "$late"
fails inside early "$get $late"
fails inside early "timeout 3 nc $(address link)%eth0 $port </dev/null"
outside ip route add "$(address global)" via 2001:db8:1::2
fails outside curl -sm3 --noproxy '*' "$late"
docker run -d --name private --network host busybox sh -c 'echo private >/index.html; exec httpd -f -p 9000 -h /'
eventually says private outside curl -sm3 --noproxy '*' 'http://[2001:db8:1::2]:9000/'
fails inside early "$get http://[2001:db8:1::2]:9000/"
says from-image inside early "$get http://localhost:$port/"

# The host routes nothing else: neither from a private network, nor between two networks on one bridge. It still bridges.
ip link add lan type bridge
ip link set lan up
guest() { n=$1 && shift && nsenter -t "$(docker inspect -f '{{.State.Pid}}' "guest$n")" -n "$@"; }
for n in 3 4; do
  docker run -d --name guest$n --network none busybox sh -c 'echo guest >/index.html; exec httpd -f -p 80 -h /'
  ip link add port$n type veth peer name nic netns "$(docker inspect -f '{{.State.Pid}}' guest$n)"
  ip link set port$n master lan up
  ip address add 2001:db8:$n::1/64 dev lan nodad
  guest $n sysctl -q net.ipv6.conf.nic.accept_dad=0 net.ipv6.conf.nic.disable_ipv6=0 net.ipv6.conf.nic.accept_redirects=0
  guest $n ip link set nic up
  guest $n ip address add 2001:db8:$n::2/64 dev nic
  guest $n ip address add 2001:db8:5::$n/64 dev nic
  guest $n ip route add default via 2001:db8:$n::1
done
ip link set lan type bridge nf_call_ip6tables 1
outside ip route add 2001:db8:3::/64 via 2001:db8:1::2
routed() { guest 3 curl -sm2 --noproxy '*' --interface 2001:db8:3::2 "http://[2001:db8:$1]/"; }
eventually says guest guest 3 curl -sm2 --noproxy '*' 'http://[2001:db8:5::4]/'
fails routed 2::1
fails routed 4::2

# The host gets its route back after something has reset accept_ra.
is() { test "$(sysctl -n "net.ipv6.conf.$1")" = "$2"; }
ip -6 route del default
sysctl -q net.ipv6.conf.uplink.accept_ra=1
systemctl restart paas
fails routed 1::1
eventually advertise

# After an opt-out, forwarding stays on and filtered while another cluster uses it. Then the host's settings return.
ip link add p-another type bridge
ip address add 2001:db8:6::1/64 dev p-another nodad
echo PAAS_CONTAINER_IPV6=off >>/etc/paas/server.env
systemctl restart paas
fails routed 2::1
is all.forwarding 1
ip link del p-another
eventually is uplink.accept_ra 1
is all.forwarding 0
says 'proto ra' ip -6 route show default

# The filter is gone, and it was what stopped these requests.
sysctl -q net.ipv6.conf.uplink.accept_ra=2 net.ipv6.conf.all.forwarding=1
eventually says over-six routed 2::1
eventually says guest routed 4::2
sysctl -q net.ipv6.conf.all.forwarding=0 net.ipv6.conf.uplink.accept_ra=1

sed -i /PAAS_CONTAINER_IPV6/d /etc/paas/server.env
systemctl restart paas
eventually says over-six inside early "$get http://[2001:db8:2::1]/"
