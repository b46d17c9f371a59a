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
