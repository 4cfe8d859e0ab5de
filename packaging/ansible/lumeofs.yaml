# Sets up a cluster on Debian machines, and adds the nodes that are new in the inventory:
#
#   ansible-playbook --inventory inventory.yaml lumeofs.yaml
#
# It never restarts or removes a node: 'lumeo cluster upgrade' and 'lumeo cluster remove' do that with care.
- name: Set up LumeoFS
  hosts: lumeofs_masters:lumeofs_datanodes:lumeofs_gateways
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    lumeofs_admin_directory: /var/lib/lumeofs-admin
    lumeofs_ports: {master: 9000, datanode: 10001, gateway: 10101}
    lumeofs_first_master: "{{ groups.lumeofs_masters | first }}"
    lumeofs_own_address: "{{ lumeofs_address | default(ansible_host) | default(inventory_hostname) }}"
  tasks:
    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ lumeofs_package }}"
        dest: /var/cache/lumeo.deb
        mode: "0644"

    - name: Install the package
      ansible.builtin.apt:
        deb: /var/cache/lumeo.deb

    - name: Create the directories of the nodes
      ansible.builtin.file:
        path: "{{ item }}"
        state: directory
        owner: lumeo
        group: lumeo
        mode: "0700"
      loop: "{{ ['/var/lib/lumeofs'] + (lumeofs_disks | map(attribute='path') | list if 'lumeofs_datanodes' in group_names else []) }}"

    - name: Look for nodes that belong to a cluster
      ansible.builtin.find:
        paths: /var/lib/lumeofs
        patterns: node.pem
        recurse: true
        depth: 3
      register: lumeofs_certificates

    - name: Look for the administrator's directory
      ansible.builtin.stat:
        path: "{{ lumeofs_admin_directory }}/admin/masters"
      register: lumeofs_admin

    # Otherwise a first master whose machine was replaced would found a second cluster.
    - name: Refuse to initialize a second cluster
      ansible.builtin.assert:
        that:
          - lumeofs_first_master in ansible_play_hosts
          - >-
            hostvars[lumeofs_first_master].lumeofs_admin.stat.exists
            or (ansible_play_hosts | length == (groups.lumeofs_masters + groups.lumeofs_datanodes + groups.lumeofs_gateways) | unique | length
                and ansible_play_hosts | map('extract', hostvars, ['lumeofs_certificates', 'matched']) | sum == 0)
        fail_msg: >-
          {{ lumeofs_first_master }} is left out or has no {{ lumeofs_admin_directory }}, and other machines are left out or belong to a cluster;
          run it on all machines, and list first among the masters one that has this directory ('lumeo cluster join' creates it)
        quiet: true
      run_once: true

    - name: Initialize the cluster
      ansible.builtin.include_tasks: tasks/node.yaml
      vars: {lumeofs_role: master}
      when: inventory_hostname == lumeofs_first_master

    - name: Add the other masters
      ansible.builtin.include_tasks: tasks/node.yaml
      vars: {lumeofs_role: master}
      when: "'lumeofs_masters' in group_names and inventory_hostname != lumeofs_first_master"

    - name: Add the datanodes
      ansible.builtin.include_tasks: tasks/node.yaml
      vars: {lumeofs_role: datanode}
      when: "'lumeofs_datanodes' in group_names"

    - name: Add the gateways
      ansible.builtin.include_tasks: tasks/node.yaml
      vars: {lumeofs_role: gateway}
      when: "'lumeofs_gateways' in group_names"
