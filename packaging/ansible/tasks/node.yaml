# One node of the role lumeofs_role. A token is only ever in the node's configuration, and only until the node has joined.
- name: Determine whether the node initializes or joins the cluster
  ansible.builtin.set_fact:
    lumeofs_founds: "{{ founds }}"
    lumeofs_joins: "{{ not founds | bool and certificate not in lumeofs_certificates.files | map(attribute='path') | list }}"
  vars:
    founds: "{{ lumeofs_role == 'master' and inventory_hostname == lumeofs_first_master and not lumeofs_admin.stat.exists }}"
    certificate: /var/lib/lumeofs/{{ lumeofs_role }}/certificates/node.pem

- name: Get a token (if this fails, try 'lumeo cluster status' on the first master)
  ansible.builtin.command:
    argv: [lumeo, cluster, token, "{{ lumeofs_role }}", --dir, "{{ lumeofs_admin_directory }}"]
  delegate_to: "{{ lumeofs_first_master }}"
  throttle: 1
  register: lumeofs_token
  no_log: true
  when: lumeofs_joins

- name: Write the configuration
  ansible.builtin.template: &configuration
    src: node.yaml.j2
    dest: /etc/lumeofs/{{ lumeofs_role }}.yaml
    owner: root
    group: lumeo
    mode: "0640"
  vars:
    lumeofs_join_token: "{{ lumeofs_token.stdout | default('') }}"
  # Also without a new token: a run that was interrupted has left one in the file.
  no_log: true
  diff: false

- name: Create the cluster's CA, and the certificates of the first master and the administrator
  ansible.builtin.command:
    argv: [lumeo, cluster, init, "{{ lumeofs_admin_directory }}", --config, /etc/lumeofs/master.yaml]
  when: lumeofs_founds

- name: Give the first master its directory
  ansible.builtin.command:
    argv: [chown, --changes, --recursive, --from=root, "lumeo:", /var/lib/lumeofs/master]
  register: lumeofs_given
  changed_when: lumeofs_given.stdout != ''
  when: lumeofs_role == 'master' and inventory_hostname == lumeofs_first_master and not lumeofs_joins

- name: Start the node, now and at every boot
  ansible.builtin.systemd:
    name: lumeofs-{{ lumeofs_role }}
    state: started
    enabled: true

- name: Wait until the node is healthy
  ansible.builtin.uri:
    url: http://{{ lumeofs_own_address }}:{{ lumeofs_ports[lumeofs_role] }}/api/v1/health
    use_proxy: false
  register: lumeofs_health
  until: lumeofs_health.status == 200
  retries: 100
  delay: 3
  when: not ansible_check_mode

- name: Take the spent token out of the configuration
  ansible.builtin.template: *configuration
  vars:
    lumeofs_join_token: ""
  no_log: true
  diff: false
  when: lumeofs_joins
