"""Firewalls as operators have them, in nftables syntax, each with the ports of requirements.md opened."""

UDP, TCP = "{ 67, 69, 547, 4011, 32768-60999 }", "{ 22, 80, 7440-7442 }"
NEIGHBOURS = "{ nd-router-solicit, nd-router-advert, nd-neighbor-solicit, nd-neighbor-advert }"

# It admits only what is addressed to this host, and requires the hop limit of neighbour discovery.
UFW = f"""table inet site {{
    chain not_local {{ fib daddr type {{ local, multicast, broadcast }} return; drop; }}
    chain input {{
        type filter hook input priority filter; policy drop;
        iifname lo accept; rt type 0 drop
        ct state related,established accept; ct state invalid drop
        icmpv6 type {NEIGHBOURS} ip6 hoplimit 255 accept
        icmp type {{ destination-unreachable, time-exceeded, echo-request }} accept
        meta nfproto ipv4 jump not_local
        udp dport {UDP} accept; tcp dport {TCP} accept
    }}
    chain output {{ type filter hook output priority filter; ct state related,established accept; ct state new accept; }}
}}"""

# It checks the reverse path of IPv6 packets, and rejects instead of dropping.
FIREWALLD = f"""table inet site {{
    chain prerouting {{
        type filter hook prerouting priority filter + 10;
        icmpv6 type {{ nd-router-advert, nd-neighbor-solicit }} accept
        meta nfproto ipv6 fib saddr . mark . iif oif missing drop
    }}
    chain public {{
        udp dport {UDP} ct state {{ new, untracked }} accept; tcp dport {TCP} ct state {{ new, untracked }} accept
        meta l4proto {{ icmp, ipv6-icmp }} accept
    }}
    chain input {{
        type filter hook input priority filter + 10;
        ct state {{ established, related }} accept; ct status dnat accept; iifname lo accept; ct state invalid drop
        iifname eth0 jump public
        reject with icmpx admin-prohibited
    }}
}}"""

# The node is also a router, and admits only the machines' subnets and new machines.
MASQUERADING = f"""table inet site {{
    chain postrouting {{ type nat hook postrouting priority srcnat; oifname != lo masquerade random; }}
    chain input {{
        type filter hook input priority filter; policy drop;
        iif lo accept; ct state vmap {{ established: accept, related: accept, invalid: drop }}
        icmpv6 type {NEIGHBOURS} accept; udp dport 67 accept
        ip saddr 10.77.0.0/24 udp dport {UDP} accept; ip saddr 10.77.0.0/24 tcp dport {TCP} accept
        ip6 saddr 2001:db8:77::/64 udp dport {UDP} accept; ip6 saddr 2001:db8:77::/64 tcp dport {TCP} accept
    }}
}}"""

USUAL = {"ufw": UFW, "firewalld": FIREWALLD, "masquerading": MASQUERADING}
