# Three machines, each with a master, a datanode and a gateway. Copy it, and put in yours.
all:
  hosts:
    # lumeofs_address is where the other machines reach it; it is ansible_host unless you set it.
    one: {ansible_host: 192.0.2.1, lumeofs_zone: rack-1}
    two: {ansible_host: 192.0.2.2, lumeofs_zone: rack-2}
    three: {ansible_host: 192.0.2.3, lumeofs_zone: rack-3}
  vars:
    # The Debian package, on the machine that runs Ansible.
    lumeofs_package: lumeo.deb
    # Each is a file system that you have mounted below /data/lumeofs.
    lumeofs_disks:
      - {name: disk-1, path: /data/lumeofs/disk-1}
  children:
    lumeofs_masters:
      hosts: {one: {}, two: {}, three: {}}
    lumeofs_datanodes:
      hosts: {one: {}, two: {}, three: {}}
    lumeofs_gateways:
      hosts: {one: {}, two: {}, three: {}}
