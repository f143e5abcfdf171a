"""Which tests belong to which source files, for tests/run --gate and --changed.

A file gets the row with the longest key that its path begins with. A key is a folder, or the beginning of file names; {a,b} stands for both.
The unit tests that mirror the file's folder are added. A row names the tests that are about that code, not all that execute it: the short
run starts every part of the product anyway.
"""

from job import ROOT

SHORT = "the short run"  # in a row: so many tests depend on this file that the short run stands for them
NEWEST = max((path.parent.name for path in (ROOT / "tests" / "scripts").glob("*/recording.jsonl")),
             key=lambda version: [int(number) for number in version.split(".")], default="")


def lab(words: str) -> list[str]:
    """Each word is a lab test file without "test_", or with * the beginning of several. FILE:TEXT is its tests with that text in their names."""
    return [f"lab/test_{word.replace(':', '.*')}" + ("" if ":" in word or word.endswith("*") else ".") for word in words.split()]


def script(chapters: str) -> list[str]:
    """Chapters of the newest release's script, on a cluster of this version."""
    return lab(" ".join(f"scripts:[{NEWEST}-finished-{chapter}" for chapter in chapters.split()))


def cells(jobs: str) -> list[str]:
    """These jobs of the matrix in every mode."""
    return lab(" ".join(f"matrix:-{job}]" for job in jobs.split()))


SIM = ["sim/cluster", "sim/scenario", "sim/wrong_scenario"]
LEASES = [*SIM, *lab("dhcp clients chaos failover rack load newcomers relay ipv6_dhcp pair")]
CLUSTER = [*SIM, *lab("nodes failover operator chaos pair")]
UPGRADE = lab("upgrade golden")
INSTALLS = lab("install_states erase stops disarm")
ROLLOUTS = lab("rollout rollout_booted rollout_cluster rollout_hosts")
FIRMWARE = lab("boot loaders")
SECRETS = lab("secrets secret_values")
POWER = lab("power rollout_power")
IMAGES = lab("image image_many push damage")
RECIPES = lab("recipes recipe_values answers* install_scripts install_debian_steps")
AGENT = ["corpus/agent", *lab("agent agent_seed old_disks")]
WARNINGS = lab("warnings review")
HEALTH = lab("health watch prometheus")
PAGE = lab("page page_* stages remedies")

ROWS: dict[str, list[str]] = {
    "{CMakeLists.txt,proto/CMakeLists.txt,store/CMakeLists.txt,node/CMakeLists.txt,ctl/CMakeLists.txt}": [SHORT],
    "README.md": lab("readme"),

    "proto/base/": [SHORT],
    "proto/base/{url,net,ip}": [SHORT, *lab("ipv6_operator")],
    "proto/base/{file,sha256}": [SHORT, *lab("durable push_power")],
    "proto/codec/": [SHORT, *lab("json api"), *script("api-results")],
    "proto/codec/backup": ["corpus/backup", *lab("backup golden")],
    "proto/codec/manifest": lab("image image_many"),
    "proto/codec/{diagnostic,refusal}": lab("codes remedies errors"),
    "proto/compat/features.h": [SHORT, *UPGRADE],
    "proto/cred/": ["corpus/", *lab("keys init nodes errors")],
    "proto/diag/": ["unit/", "golden/", *lab("codes remedies errors")],
    "proto/download/": ["unit/node/files/images/", *lab("download api_tasks")],
    "proto/filter/": ["corpus/filter", "unit/node/manage/select/", *lab("filters commands")],
    "proto/finding/": HEALTH,
    "proto/host/": lab("init serve errors doctor_host"),
    "proto/msg/": [SHORT, *lab("json golden")],
    "proto/msg/{admin,selection,task,diagnostic,refusal}.proto": [SHORT, *lab("json api"), *script("*")],
    "proto/msg/{backup,command,journal,peer,records,rollout}.proto": [SHORT, *UPGRADE],
    "proto/msg/boot_stages": lab("stages seeing top"),
    "proto/msg/msg_{cards,circuit,uuid}": lab("identity identify"),
    "proto/msg/msg_interface": lab("interfaces"),
    "proto/msg/once_": lab("install_states views"),
    "proto/msg/service_mac": lab("service_mac ipv6_service_mac"),
    "proto/patch/": ["unit/ctl/", "unit/node/manage/admin/", *lab("many_hosts commands list_changes api_tasks")],
    "proto/rule/kind": [SHORT, *lab("site json")],
    "proto/rule/rule_level": [SHORT, *UPGRADE],
    "proto/rule/erasing/": lab("erasing_profiles erasing_upgrade usual_profile upgrade_erasures upgrade_hosts"),
    "proto/rule/field/": lab("config site tables refused"),
    "proto/rule/machine/": lab("matches identity"),
    "proto/rule/machine/bmc": lab("power"),
    "proto/rule/machine/derived_ip": lab("ipv6_dhcp ipv6_operator"),
    "proto/rule/machine/{disk_rule,hardware}": lab("agent before_erasing"),
    "proto/rule/profile/": lab("refused warnings personal profile_iso"),
    "proto/rule/profile/{agent,profile_job}": lab("agent"),
    "proto/rule/profile/{answer_report,erases,erasing_permit}": lab("erasing_profiles usual_profile permit_reasons"),
    "proto/rule/profile/args": lab("copied_args warnings"),
    "proto/rule/profile/memory_need": lab("memory"),
    "proto/rule/profile/menu": [*cells("menu"), *lab("serve")],
    "proto/rule/profile/nbp": lab("boot_trees secure_boot_files raspberry_pi"),
    "proto/rule/profile/root_args": lab("root"),
    "proto/rule/profile/system_name": lab("names"),
    "proto/rule/profile/user_data": lab("cloud_init"),
    "proto/rule/review/": WARNINGS,
    "proto/rule/validate/": lab("refused errors config site ipv6_operator other_servers"),
    "proto/rule/variable/": lab("variables recipe_values"),
    "proto/rule/variable/{first_boot,shell_syntax}": lab("first_boot"),
    "proto/rule/variable/{login,password_hash,private_key,ssh_key}": lab("ssh_keys variables recipe_values"),
    "proto/rule/warning/": [*WARNINGS, *lab("variables")],
    "proto/template/": ["corpus/", *lab("personal answers secrets own_names"), *script("templates")],
    "proto/value/": ["unit/ctl/", *lab("site config tables api commands")],
    "proto/wire/": ["corpus/", *lab("hostile")],
    "proto/wire/dhcp/dhcp4": ["corpus/dhcp4", *lab("dhcp clients config relay other_servers hostile")],
    "proto/wire/dhcp/dhcp6": ["corpus/dhcp6", *lab("ipv6_dhcp ipv6_clients")],
    "proto/wire/disk/": lab("isos agent old_disks"),
    "proto/wire/packet/": ["corpus/", *lab("service ipv6_service ipv6_adverts continuation watch")],
    "proto/wire/service/": ["corpus/", *lab("dns takeover hostile ipv6_content")],
    "proto/wording/": lab("seeing views install_states"),
    "proto/yaml/": ["corpus/site", "unit/ctl/site/", *lab("site refused")],

    "store/blob/": [*IMAGES, *lab("push_power")],
    "store/kv/": ["unit/store/replica/", *lab("healing durable golden backup moved")],
    "store/leader/": [*CLUSTER, *lab("drain time")],
    "store/model/": ["unit/node/", "unit/store/plan/", "unit/store/leader/", "golden/", "corpus/command", *SIM, *lab("config site golden differ")],
    "store/model/state_level": ["golden/", *SIM, *UPGRADE],
    "store/model/apply/state_level": ["golden/", *SIM, *UPGRADE, *lab("upgrade_erasures upgrade_hosts")],
    "store/model/{apply/apply_image,update/image_keep,lookup/lookup_copies}": ["golden/", *lab("image push")],
    "store/model/apply/apply_{member,keys,api_key}": ["golden/", *SIM, *lab("nodes keys")],
    "store/model/{update/apply_vault,update/check_secret,lookup/lookup_secret,state/secret_map}": ["golden/", *SIM, *SECRETS],
    "store/model/host/": ["golden/", *SIM, *lab("identity commands site adopt_levels reservations")],
    "store/model/host/{apply_boot,apply_claim,apply_permit,apply_serial,once_}": ["golden/", *SIM, *INSTALLS, *lab("serials permit_reasons")],
    "store/model/lease/": ["golden/", *LEASES],
    "store/model/lookup/": ["unit/node/", *SIM, *lab("config matches identity")],
    "store/model/lookup/lookup_{erases,once,permit,serial,usual}": [*SIM, *INSTALLS, *lab("serials permit_reasons erasing_profiles")],
    "store/model/{once/,update/once_store}": ["golden/", *SIM, *INSTALLS, *lab("stops_cluster")],
    "store/model/{rollout/,lookup/lookup_rollout,update/rollout_table}": ["golden/", *SIM, *ROLLOUTS, *lab("rollout_power")],
    "store/plan/": ["unit/ctl/site/", "corpus/site", *lab("plans site site_steps serials review")],
    "store/raft/": ["sim/raft", "unit/store/replica/", *CLUSTER, *lab("durable")],
    "store/replica/": [*CLUSTER, *lab("served healing differ durable waits")],
    "store/replica/{cluster_time,replica_clock,replica_time}": [*SIM, *lab("time pair")],
    "store/replica/replica_{disk,write_behind,journal,log,room}": [*SIM, *lab("durable faults_node faults_slow_disk faults_storage")],
    "store/replica/replica_{member,roster,former,move,fresh,rollback,receipt,risk}": [*CLUSTER, *lab("moved renumber replace reverted losses")],
    "store/replica/replica_level": [*SIM, *UPGRADE],
    "store/replica/replica_pair": [*SIM, *lab("pair pairs_compared stops_cluster")],
    "store/replica/replica_offline": lab("nodes backup backup_remedies renumber losses pair:replaced"),
    "store/transport/": ["unit/store/replica/", "corpus/guest", *lab("nodes reverted failover hostile networks ipv6_cluster")],

    "node/{pxed.c,zmq_accept.c}": [SHORT, *lab("errors unit hostile")],
    "node/agent/": [*AGENT, *lab("agent_boot disks_boot seed_partition")],
    "node/background/": lab("service_mac networks interfaces"),
    "node/boot/": ["unit/node/files/request/", *SIM, *lab("personal install_states boot_trees retry"), *cells("kernel")],
    "node/boot/boot_{erases,levels,ticket}": [*SIM, *INSTALLS, *lab("erasing_profiles secrets erase_boot")],
    "node/boot/boot_https": lab("https_urls https_boot"),
    "node/boot/boot_{iso,memory}": lab("isos memory media_boot memory_boot"),
    "node/boot/boot_{grub_info,loader,secure,tree}": ["corpus/grub", *FIRMWARE, *lab("secure_boot* boot_trees raspberry_pi uboot refused_boot")],
    "node/boot/{check,predict}/": lab("before_erasing variables recipe_values memory"),
    "node/boot/explain/": lab("refused_boot secure_boot_files boot_trees"),
    "node/boot/installed/": lab("first_boot installed_files installed_network seed_partition cloud_init rack_page bonds_boot"),
    "node/boot/script/": [*FIRMWARE, *lab("retry personal ipxe_releases local_boot copied_args windows:wimboot"), *cells("kernel menu")],
    "node/boot/steer/": lab("faults_outcome faults_shared relay"),
    "node/boot/vars/": lab("personal variables own_names installed_network copied_args root"),
    "node/daemon/": [SHORT, *lab("drain health")],
    "node/daemon/daemon_admission": lab("queue full_ports"),
    "node/daemon/daemon_advert": lab("ipv6_adverts"),
    "node/daemon/daemon_{counters,status,turns}": HEALTH,
    "node/daemon/daemon_dns": lab("dns ipv6_dns"),
    "node/daemon/{daemon_end,start_pause}": lab("durable errors unit"),
    "node/daemon/daemon_events": lab("seeing webhook storm_reports"),
    "node/daemon/daemon_gather": lab("load storm"),
    "node/daemon/daemon_{heard,transfers}": lab("takeover drain"),
    "node/daemon/daemon_hold": lab("serve"),
    "node/daemon/daemon_https": lab("https_server https_urls"),
    "node/daemon/daemon_interface": lab("interfaces"),
    "node/daemon/daemon_{lease,readers,reads}": lab("readers nfs"),
    "node/daemon/daemon_level": UPGRADE,
    "node/daemon/daemon_move": lab("moved renumber"),
    "node/daemon/daemon_network": lab("networks continuation ipv6_content"),
    "node/daemon/daemon_offline": lab("nodes backup backup_remedies losses"),
    "node/daemon/daemon_{news,removal}": lab("nodes operator"),
    "node/daemon/daemon_steer": lab("faults_outcome"),
    "node/daemon/daemon_vault": SECRETS,
    "node/daemon/daemon_watch": lab("faults_node faults_storage health"),
    "node/events/": lab("seeing webhook top storm_reports downloads"),
    "node/failover/clone/": lab("clone"),
    "node/failover/reach/": lab("faults_network faults_outcome interfaces saved_ruleset"),
    "node/failover/segment/": [*SIM, *lab("service networks interfaces ipv6_service")],
    "node/failover/reset/": lab("continuation* service retry"),
    "node/failover/service_ip/": [*SIM, *lab("service* ipv6_service* takeover drain boot_storm matrix_failover:[default-")],
    "node/failover/takeover/": lab("continuation* drain retry matrix_failover:[default-"),
    "node/files/admission/": lab("queue full_ports idle_port storm"),
    "node/files/content/": ["corpus/content", "unit/node/files/request/", *lab("damage personal boot_trees faults_storage"), *cells("kernel")],
    "node/files/http/": lab("queue cache https_server continuation places drain damage personal hostile ipv6_content downloads"),
    "node/files/images/": [*IMAGES, *lab("push_power push_upgrade readers"), *cells("images")],
    "node/files/nfs/": ["corpus/nfs", *lab("nfs readers root_boot last_node_boot damage ipv6_content")],
    "node/files/request/": ["corpus/content", "unit/node/files/content/", *SIM, *lab("personal boot_trees identify raspberry_pi secrets")],
    "node/files/request/machine/": [*SIM, *lab("identify identity* proxy_machines secrets secrets_boot erase proxmox"), *cells("install")],
    "node/files/request/report/": [*SIM, *INSTALLS, *lab("permit_reasons installer_errors"), *cells("install")],
    "node/files/tftp/": lab("takeover personal damage drain hostile ipv6_content"),
    "node/keys/cert/": lab("https_server https_urls api_limits"),
    "node/keys/vault/": [*SECRETS, *lab("power https_server")],
    "node/lease/advert/": lab("ipv6_adverts ipv6_boot ipv6_networkd"),
    "node/lease/dhcp/": ["unit/node/lease/dhcp", "corpus/dhcp", *LEASES, *lab("config proxy ipv6_storm reservations")],
    "node/lease/dhcp4/": ["corpus/dhcp4", *LEASES, *lab("config proxy* other_servers interfaces hostile")],
    "node/lease/dhcp6/": ["corpus/dhcp", *SIM, *lab("ipv6_dhcp ipv6_clients ipv6_boot ipv6_operator")],
    "node/lease/reserve/": ["corpus/reserve", *LEASES, *lab("durable")],
    "node/link/confine/": lab("networks interfaces"),
    "node/link/mtu/": lab("tunnel kernels"),
    "node/link/netlink/": lab("service ipv6_service networks interfaces unit saved_ruleset node_bond"),
    "node/link/observed/": lab("proxy proxy_machines identify"),
    "node/link/packet/": lab("dhcp watch service ipv6_service"),
    "node/log/": lab("seeing unit"),
    "node/manage/admin/": lab("pxectl commands errors keys unknown_outcome served waits"),
    "node/manage/admin/cluster/": lab("nodes operator keys backup pair"),
    "node/manage/admin/cluster/admin_level": [*UPGRADE, *lab("upgrade_*")],
    "node/manage/admin/requests/": lab("commands site site_steps many_hosts filters limits"),
    "node/manage/admin/requests/admin_{boot,disarm,usual,uncovered}": lab("install_states disarm usual_profile"),
    "node/manage/admin/requests/admin_dns": lab("dns"),
    "node/manage/admin/requests/admin_import": lab("import lease_files"),
    "node/manage/admin/requests/admin_power": POWER,
    "node/manage/admin/requests/admin_push": lab("push image"),
    "node/manage/admin/{requests,server}/admin_rollout": ROLLOUTS,
    "node/manage/admin/requests/admin_{secret,var_secret}": SECRETS,
    "node/manage/admin/review/": [*WARNINGS, *lab("usual_profile")],
    "node/manage/admin/review/admin_probe": lab("reservations"),
    "node/manage/admin/status/admin_status_failover": lab("failover_finding"),
    "node/manage/admin/status/": [*HEALTH, *lab("limits pair:survivor")],
    "node/manage/api/": ["corpus/api", *lab("api api_* filters handover* ansible matrix:[api-"), *script("api")],
    "node/manage/key_proxy/": lab("keys"),
    "node/manage/rollout/": [*SIM, *ROLLOUTS, *lab("rollout_power views")],
    "node/manage/select/": lab("filters commands page"),
    "node/manage/task/": lab("api_tasks* many_hosts page_jobs"),
    "node/manage/web/": PAGE,
    "node/outbound/dns/": ["corpus/dns", *lab("dns* ipv6_dns")],
    "node/outbound/http_client/": lab("webhook power"),
    "node/outbound/power/": POWER,
    "node/outbound/webhook/": lab("webhook"),
    "node/tracking/machines/": [*SIM, *INSTALLS, *lab("install secrets rollout_booted stops_boot")],
    "node/tracking/syslog/": ["corpus/syslog", *lab("seeing ipv6_content syslog")],
    "node/tracking/timeline/": lab("seeing causes views stages refused_boot storm_reports"),
    "node/tracking/timeline/timeline_{outage,tries}": lab("faults_shared"),

    "ctl/{commands,pxectl}.": ["unit/ctl/", *lab("pxectl errors json terminal")],
    "ctl/access/": lab("keys api losses"),
    "ctl/backup/": ["corpus/backup", *lab("backup* nodes golden losses"), *cells("backup"), *script("backups")],
    "ctl/boot/": [*lab("install_states waiting_hosts views disarm seeing"), *script("boots")],
    "ctl/boot/{cmd_machine,machine_}": [*lab("commands adopt_levels identity"), *script("machines")],
    "ctl/boot/{cmd_power,power_}": POWER,
    "ctl/{boot/cmd_rollout,boot/rollout_,boot/wait_loop,client/rollout_}": [*ROLLOUTS, *lab("rollout_upgrade views"), *script("rollouts")],
    "ctl/cli/": ["unit/ctl/", *lab("pxectl commands errors json terminal"), *script("*")],
    "ctl/client/": lab("pxectl filters keys operator unknown_outcome usual_profile waits"),
    "ctl/cluster/": [*lab("init nodes operator health renumber drain losses pair:dead"), *script("cluster")],
    "ctl/cluster/cmd_upgrade": [*UPGRADE, *lab("upgrade_*")],
    "ctl/dns/": lab("dns"),
    "ctl/doctor/": lab("health watch doctor_host"),
    "ctl/image/": [*lab("image image_many image_refusals push"), *script("images")],
    "ctl/image/download/": lab("download names"),
    "ctl/image/{efi/,cmd_loaders,loaders_from}": ["corpus/pe_", *lab("signers secure_boot_files")],
    "ctl/image/media/": lab("media isos image_refusals"),
    "ctl/image/{named/,cmd_add_os,cmd_system}": lab("names* recipes"),
    "ctl/image/{profile/,cmd_agent}": lab("profile_iso agent cloud_init variables"),
    "ctl/image/root/": lab("root"),
    "ctl/image/windows/": lab("windows"),
    "ctl/import/": ["corpus/import", *lab("import imported_site ipv6_import moving lease_files omapi whole_boots old_server")],
    "ctl/lease/": lab("lease_files import dhcp unknown_outcome"),
    "ctl/object/": [*lab("config commands many_hosts errors list_changes other_servers profile_iso variables warnings"), *script("objects")],
    "ctl/serve/cmd_create": lab("create readme"),
    "ctl/serve/create_plan": lab("create readme"),
    "ctl/object/cmd_host_replace": lab("reservations"),
    "ctl/object/dhcp_": lab("init create:turning"),
    "ctl/serve/": lab("serve isos_serve serve_boot matrix:[serve-"),
    "ctl/site/": ["corpus/site", *lab("site round_trip plans site_steps tables own_names refused netbox serials warnings"),
                  *script("site-files"), *cells("apply")],
    "ctl/system/": lab("names recipes recipe_values memory"),
    "ctl/top/": lab("top stages"),
    "ctl/webhook/": lab("webhook"),

    "deploy/": lab("package container arm64 setup host_safety"),
    "deploy/{CMakeLists.txt,build,grouping/,progress,packages,releases}": [SHORT, *lab("grouping")],
    "deploy/agent/": [*AGENT, *lab("agent_boot agent_arm64")],
    "deploy/ansible/": [*lab("ansible handover*"), *script("ansible")],
    "deploy/completion/": lab("names package"),
    "deploy/{demo,lab/demo.py}": ["deploy/demo"],
    "deploy/docs/": [],
    "deploy/docs/tutorial.md": lab("tutorial page_tutorial"),
    "deploy/docs/rack.md": lab("rack_page bonds_boot"),
    "deploy/examples/": lab("prometheus site ansible netbox"),
    "deploy/lab/": [SHORT],
    "deploy/systemd/": lab("unit package"),
    "deploy/systems/": [*RECIPES, *lab("names_keys live_media")],
    "deploy/systems/common/": [*RECIPES, *lab("installed_files installer_errors ssh_keys before_erasing names_keys")],
    "deploy/systems/debian/": [*RECIPES, *lab("install_debian*")],
    "deploy/systems/proxmox": lab("recipes proxmox"),
    "deploy/systems/windows": lab("windows"),
    "deploy/{try-system,lab/trial.py}": lab("try_system"),

    "tests/": [SHORT],
    "tests/fuzz/": ["corpus/", "fuzz/"],
    "tests/golden/": ["golden/", *lab("golden")],
    "tests/import/": lab("imported_site ipv6_import"),
    "tests/lab/answers/": lab("answers*"),
    "tests/lab/matrix/": lab("matrix:[default- matrix:-kernel] matrix_failover:[default- identity"),
    "tests/lab/recipes/support/stand_ins/": lab("install_debian_whole"),
    "tests/npm/": lab("page"),
    "tests/{run,runner/}": ["runner."],
    "tests/scripts/": script("*"),
    **{f"tests/scripts/{path.parent.name}/": lab(f"scripts:[{path.parent.name}-") for path in (ROOT / "tests" / "scripts").glob("*/recording.jsonl")},
    "tests/sim/": ["sim/"],
    "tests/storm/": lab("storm load rack readers"),
    "tests/unit/": ["unit/"],
    "tests/unit/CMakeLists.txt": [SHORT],
    "tests/with-signed-loaders": ["runner.", *lab("host_safety")],
}


def expanded(key: str) -> list[str]:
    head, _, rest = key.partition("{")
    words, _, tail = rest.partition("}")
    return [head + word + tail for word in words.split(",")]


TABLE = {prefix: row for key, row in ROWS.items() for prefix in expanded(key)}
