// Agama profile for {{hostname}} ({{mac}}). It erases one disk.
local disk = importstr '/tmp/pxe-wiped-disk';  // written by agama-disk.sh
local keys = {{#vars.ssh_key}}{{vars.ssh_key|list}}{{/vars.ssh_key}}{{^vars.ssh_key}}[]{{/vars.ssh_key}};

{
  product: {
    id: {{vars.product|json}},
{{#vars.registration_code}}
    registrationCode: {{vars.registration_code|json}},
{{/vars.registration_code}}
  },
  hostname: { static: {{hostname|json}} },
  localization: {
    language: {{vars.locale|json}},
    keyboard: {{vars.keyboard|json}},
    timezone: {{vars.timezone|json}},
  },
  root: {
{{#vars.root_password_hash}}
    password: {{vars.root_password_hash|json}},
    hashedPassword: true,
{{/vars.root_password_hash}}
    // Leap 16.0 accepts one key here. The script below stores all of them.
    [if keys != [] then 'sshPublicKey']: keys[0],
  },
  storage: {
    drives: [{
      search: disk,
      partitions: [{ search: '*', delete: true }, { generate: 'default' }],
    }],
  },
  scripts: {
    // Agama may have probed the disks before one was wiped. After a pre-script, it probes again.
    pre: [{ name: 'probe-again', content: '#!/bin/sh\nudevadm settle || true\n' }],
    // Agama runs this after it has installed the boot loader.
    post: [{
      name: 'report',
      chroot: false,
      content: |||
        #!/bin/sh
        . /tmp/install.sh
{{#installed.script}}
        write_system_files() (
      ||| + {{installed.script|json}} + |||
        )
        run_installer write_system_files /mnt || exit 1
{{/installed.script}}
        umask 077
        if ! store_join_token /mnt; then
          report failed "cannot store the join token"
        elif mkdir -p /mnt/root/.ssh && fetch keys /mnt/root/.ssh/authorized_keys &&
          systemctl --root=/mnt enable sshd.service; then
          report ok
        else
          report failed "cannot set up the SSH server"
        fi
      |||,
    }],
  },
}
