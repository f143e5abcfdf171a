"""Makes jobs of pytest files. The marks of each test (tests/lab/conftest.py) decide its lane, its build and the size that includes it."""

import os
from collections.abc import Iterator, Sequence
from dataclasses import replace

from collect import BYTECODE, Collected
from job import BUILD, DAY, PYTHON, Job, Tier
from reports import PytestReport

PROGRAMS, ASAN, GUEST = "build/programs", "build/asan", "build/guest"  # names of jobs
PACKAGE_TEST, CONTAINER_TEST, ARM64_TEST = "test_package", "test_container", "test_arm64"  # belong to the stage "packages"
PORTABLE_TEST, GUEST_NODES_TEST = "test_portable", "test_guest_nodes"  # and so do these
INSTALLATIONS_TEST = "test_install_debian_whole"
COUNTS_TEST = "test_instructions"
# These start first, so that none of them is left to run alone at the end.
LONGEST = ["test_scripts", "test_golden", "test_pair", "test_matrix_failover", "test_matrix", "test_upgrade", "test_conversion", "test_nodes",
           "test_durable", "test_chaos", "test_service", "test_imported_site", "test_takeover", "test_clients", "test_hostile", "test_webhook",
           INSTALLATIONS_TEST, "test_week", "test_install", "test_boot_storm", "test_loaders", "test_ipxe_releases", "test_retry", "test_root_boot",
           "test_faults_node", "test_faults_outcome", "test_waits", "test_rollout", "test_storm", "test_rack", "test_service_alone",
           "test_faults_network", "test_healing", "test_serve", "test_reservations", "test_switches", "test_views", "test_unused_armings",
           "test_time", "test_reverted", "test_retention", "test_stops_cluster"]
# The slow tests of these files mostly wait. They are split into this many jobs, so that no run waits for one file alone.
SHARDS = {"test_scripts": 6, "test_golden": 3, "test_pair": 2}
LONG = {"PXE_DAMAGE_FLIPS": "1000",
        "PXE_STORM": "500", "PXE_RETRIES": "3", "PXE_DURABLE_ROUNDS": "50", "PXE_UPGRADES": "30", "PXE_INSTALLS": "all", "PXE_ROOTS": "all",
        "PXE_LARGE": "all", "PXE_CUTS": "200", "PXE_SLOW_DISK_SECONDS": "3600"}
# The virtual machines that --full adds: one for each firmware, loader and transport, and two that write to a disk.
FULL_MACHINES = [
    "test_loaders.test_ipxe_as_the_rom_and_undionly_loaded_by_it[on]",
    "test_loaders.test_uefi_by_pxe_and_by_http[on]",
    "test_loaders.test_shim_and_grub_boot_with_and_without_secure_boot[on]",
    "test_loaders.test_pxelinux_finds_its_configuration_by_hardware_address[on]",
    "test_secure_boot.test_signed_ipxe_starts_debians_kernel_through_the_profiles_shim[uefi-secure]",
    "test_proxy_boot.test_bios_and_uefi_boot_beside_another_server[proxy]",
    "test_ipv6_boot.test_a_subnet_and_a_service_address_are_enough_for_uefi_pxe",
    "test_https_boot.test_https_boot_survives_the_loss_of_its_node_in_the_loaders_download",
    "test_root_boot.test_a_machine_reads_its_root_from_the_nodes_and_loses_one",
    "test_compute_boot.test_a_machine_starts_with_its_keys_and_its_further_card",
    "test_media_boot.test_uefi_boots_the_iso_once[uefi]",
    "test_install.test_a_machine_installs_once_and_then_boots_its_disk[on]",
    "test_erase_boot.test_restarts_count_as_tries_and_a_stale_node_does_not_install_again",
]
# The further virtual machines that a change may select. The other tests with the marks "vm" and "full" are left to --release.
TARGETED_MACHINES = [
    "test_boot.test_bios_and_uefi_machines_boot",
    "test_retry.test_a_boot_goes_on_when_the_node_dies_that_gives_it_its_files[0-grub-uefi-kernel-service]",
    "test_copied_args.test_copied_arguments_boot[1-ipxe-uefi]",
    *(f"test_whole_boots.test_a_machine_boots_as_it_did_from_dnsmasq[{kind}]" for kind in ("pxelinux", "grub-uefi")),
    "test_whole_site.test_a_site_with_two_networks_names_and_a_web_root_needs_its_old_host_no_more",
    "test_week.test_a_site_keeps_its_addresses_and_names_through_a_week",
    "test_ipxe_releases.test_each_machine_boots_its_own_profile[trixie-on]",
    "test_local_boot.test_secure_boot_leaves_pxe_and_http_boot_in_both_families",
    "test_faults_network.test_a_machine_boots_behind_a_cache_while_its_node_is_killed[3]",
    "test_secrets_boot.test_ipxe_on_a_bios_gets_the_seed_although_the_node_of_its_claim_dies",
    *(f"test_serve_boot.{test}[{firmware}]" for firmware in ("bios", "uefi") for test in (
        "test_debians_installer_reaches_its_mirror", "test_debians_unattended_installer_gets_its_answers", "test_memtest_runs",
        "test_the_ipxe_of_its_iso_starts")),
    "test_serve_boot.test_grubs_rescue_iso_starts_on_a_bios",
    "test_serve_boot.test_grubs_rescue_iso_is_not_offered_to_uefi",
    "test_serve_boot.test_a_machine_without_an_operator_starts_its_disk",
    *(f"test_create.test_a_machine_boots_although_the_node_of_its_menu_is_lost[{case}]" for case in ("three-uefi", "pair-bios", "router-bios")),
    "test_readme.test_a_machine_boots_after_the_commands_of_the_readme",
    *(f"test_identity_boot.test_a_host_by_circuit_installs_once_and_not_when_locked[{firmware}]" for firmware in ("bios", "uefi")),
    *(f"test_stops_boot.test_after_{stop}" for stop in (
        "a_cancelled_rollout", "boot_cancel", "a_lock_that_was_lifted_again", "a_failed_rollout", "the_host_was_removed_and_added_again",
        "the_time_limit", "the_restore_of_a_backup_in_which_the_host_is_armed")),
    "test_faults_node.test_a_machine_boots_while_the_disk_of_its_node_stalls",
    "test_install_debian.test_the_installer_reports_a_mirror_that_it_cannot_reach",
    "test_tutorial.test_the_tutorial_leads_to_an_ssh_login_and_through_a_node_failure",
    "test_agent_boot.test_an_ambiguous_rule_writes_nothing",
    "test_disks_boot.test_real_serial_numbers_and_a_real_controller_without_a_driver[agent]",
    "test_disks_boot.test_real_serial_numbers_and_a_real_controller_without_a_driver[recipe]",
    "test_disks_boot.test_a_mounted_disk_is_not_wiped",
    "test_disks_boot.test_the_mirror_and_the_volume_group_keep_their_members_on_the_other_disk",
]
# The slow tests of these files are left to the changes that select them, and to --release. Each subject keeps its main files in --full.
TARGETED_FILES = {f"test_{name}" for names in (
    # The recipes of single systems, and single media.
    "answers_anaconda answers_packages answers_secrets cloud_init install_debian_steps install_scripts installed_files installed_network "
    "installer_errors proxmox recipe_values seed_partition agent_seed ssh_keys windows media names_keys secure_boot_files",
    # The forms of the web page, and other clients of the API.
    "page_forms page_images page_jobs page_machines page_rollout page_second_day page_upgrade ansible handover handover_upgrade netbox terminal",
    # Sites at the documented limits.
    "limits api_limits api_tasks_limits image_many rollout_power load idle_port full_ports queue storm_reports",
    # Comparisons with other servers, and imports from them.
    "pairs_compared generated_configurations generated_trees imported_site below_another_tool left_behind",
    # The commands of the manual, and the host's installation.
    "rack_page daily_jobs html_manual host_safety host_check installations dns_recipes",
    # Rare faults and repairs.
    "backup_remedies conversion_records renumber push_power readers tunnel two_buildings service_mac") for name in names.split()}


def tier_of(test: Collected) -> Tier:
    if "release" in test.marks or test.file.stem in (PACKAGE_TEST, CONTAINER_TEST, ARM64_TEST):
        return Tier.RELEASE
    if "targeted" in test.marks:
        return Tier.TARGETED
    if "full" not in test.marks:
        return Tier.SHORT
    if "vm" in test.marks:
        name = f"{test.file.stem}.{test.name}"
        return Tier.FULL if name in FULL_MACHINES else Tier.TARGETED if name in TARGETED_MACHINES else Tier.RELEASE
    return Tier.TARGETED if test.file.stem in TARGETED_FILES else Tier.FULL


def within(tests: Sequence[Collected], tier: Tier) -> list[Collected]:
    return [test for test in tests if tier_of(test) <= tier]


def is_only_sanitized(test: Collected) -> bool:
    """Whether the test runs on the plain build only with --release. A quick test also does in the short run, which has no other daemon."""
    return "sanitized" in test.marks and tier_of(test) > Tier.SHORT


def needs_of(tests: Sequence[Collected]) -> list[str]:
    return sorted({need for test in tests for need in test.marks.get("needs", [])})


def pytest_job(stage: str, name: str, tests: Sequence[Collected], *options: str) -> Job:
    report = PytestReport(BUILD / "reports" / f"{name.replace('/', '-')}.xml", name, tests)
    return Job(stage, name, [PYTHON, "-m", "pytest", "-q", "-p", "no:cacheprovider", *options], report=report,
               env=dict(BYTECODE), tier=max(map(tier_of, tests), default=Tier.SHORT))


def lab_job(stage: str, name: str, tests: Sequence[Collected], build: str, *options: str) -> Job:
    job = pytest_job(stage, name, tests, *options)
    job.lane = "machines" if "vm" in tests[0].marks else "lab"
    job.needs = [build, GUEST, *needs_of(tests)]
    job.env |= {"PXE_BUILD": str(BUILD.parent / build), "PXE_GUEST": str(BUILD.parent / GUEST)}
    job.real_time = True
    if tests[0].file.stem == INSTALLATIONS_TEST:
        job.timeout_s = 3 * 3600  # each installation takes an emulated machine a quarter of an hour or more
    if tests[0].file.stem == COUNTS_TEST:  # a node that other labs delay stores its state more often for each lease
        job.lane, job.size = "machines", 2
    if build == ASAN:
        job.tier = max(job.tier, Tier.FULL)
    elif any(map(is_only_sanitized, tests)):
        job.tier = Tier.RELEASE
    return job


def shards(job: Job, of_file: Sequence[Collected]) -> Iterator[Job]:
    """A test has the same name and the same job in every size. Consecutive tests stay together, because they may share a fixture."""
    assert isinstance(job.report, PytestReport)
    slow, count = [test for test in of_file if tier_of(test) > Tier.SHORT], SHARDS.get(of_file[0].file.stem, 1)
    numbers = {test.name: index * count // len(slow) for index, test in enumerate(slow)}
    for number in range(count):
        suffix = f":{number + 1}" if number else ""
        if tests := [test for test in job.report.tests if numbers.get(test.name, 0) == number]:
            report = replace(job.report, path=job.report.path.with_stem(job.report.path.stem + suffix), tests=tests)
            yield replace(job, name=job.name + suffix, report=report)


def file_jobs(tests: Sequence[Collected], tier: Tier) -> Iterator[Job]:
    """Of one file: its tests without and with virtual machines, and those that run under sanitizers."""
    name = f"lab/{tests[0].file.stem}"
    chosen = within(tests, tier)
    plain = [test for test in chosen if tier >= Tier.RELEASE or not is_only_sanitized(test)]
    if group := [test for test in plain if "vm" not in test.marks]:
        yield from shards(lab_job("lab", name, group, PROGRAMS), tests)
    if group := [test for test in plain if "vm" in test.marks]:
        yield lab_job("lab", f"{name}+vm", group, PROGRAMS)
    if group := [test for test in chosen if "sanitized" in test.marks]:
        yield lab_job("lab", f"{name}+asan", group, ASAN, "--sanitized")


def lab_jobs(tests: Sequence[Collected], tier: Tier) -> Iterator[Job]:
    files: dict[str, list[Collected]] = {}
    for test in tests:
        files.setdefault(test.file.stem, []).append(test)
    names = sorted(files.keys() - {PACKAGE_TEST, CONTAINER_TEST, ARM64_TEST, PORTABLE_TEST, GUEST_NODES_TEST})
    names.sort(key=lambda name: LONGEST.index(name) if name in LONGEST else len(LONGEST))
    jobs = [job for name in names for job in file_jobs(files[name], tier)]
    for job in sorted(jobs, key=lambda job: ASAN not in job.needs):  # their build is ready late: they take the next free slot
        if tier == Tier.LONG:
            job.timeout_s, job.tier = DAY, tier
        yield job


def ask_for_long_tests() -> None:
    """Before the collection, because these variables add tests."""
    for name, value in LONG.items():
        os.environ.setdefault(name, value)
