<?xml version="1.0" encoding="utf-8"?>
<!-- Generated from ctl/preflight/port_table.c by tests/checks/docs.py. -->
<service>
  <short>pxecluster node</short>
  <description>Network boot server with DHCP, TFTP, HTTP, NFS, syslog, replication and management</description>
  <port protocol="udp" port="67"/>
  <port protocol="udp" port="4011"/>
  <port protocol="udp" port="547"/>
  <port protocol="udp" port="69"/>
  <port protocol="tcp" port="80"/>
  <port protocol="tcp" port="7440"/>
  <port protocol="tcp" port="7441"/>
  <port protocol="tcp" port="7442"/>
  <port protocol="tcp" port="2049"/>
  <port protocol="udp" port="111"/>
  <port protocol="tcp" port="111"/>
  <port protocol="udp" port="514"/>
  <port protocol="tcp" port="514"/>
  <port protocol="tcp" port="443"/>
  <port protocol="tcp" port="7443"/>
</service>
