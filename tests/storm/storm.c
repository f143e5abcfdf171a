/* tests/storm/storm.c: many machines that boot at once, through whatever happens to the nodes.
 *
 *     pxe_storm --interface eth0 --files DIR [--machines 500] [--start-over SECONDS]
 *               [--timeout SECONDS] [--json FILE]
 *
 * Runs in a network namespace of its own, as root. DIR has the files that the cluster serves: every
 * byte that comes is compared with the file of the same name. Says once a second on standard output
 * how many machines are where, at the end the table of storm_report.h. Exit code 0 if every machine
 * has booted, 1 if not, 2 if it could not begin.
 */
#include "proto/base/text.h"
#include "tests/storm/storm_machine.h"
#include "tests/storm/storm_report.h"

#include <dirent.h>
#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define STORM_MACHINES_MAX 16384
#define STORM_FILES_MAX    16

struct storm_options {
	const char *interface, *files, *json;
	size_t machines;
	uint64_t start_over_ms, timeout_ms;
};

struct storm {
	struct storm_options options;
	struct storm_file file[STORM_FILES_MAX];
	struct storm_world world;
	struct storm_machine *machine;
	uv_loop_t loop;
	uv_timer_t ticker, limit;
	size_t ended;
	uint64_t began_ms;
};

static int usage(const char *wrong)
{
	fprintf(stderr,
		"pxe_storm: %s\n"
		"usage: pxe_storm --interface NAME --files DIR [--machines N] "
		"[--start-over SECONDS] [--timeout SECONDS] [--json FILE]\n",
		wrong);
	return 2;
}

/* 0, or 2 after saying what is wrong. */
static int read_options(int argc, char **argv, struct storm_options *options)
{
	static const struct option known[] = {{"interface", required_argument, NULL, 'i'},
		{"files", required_argument, NULL, 'f'}, {"json", required_argument, NULL, 'j'},
		{"machines", required_argument, NULL, 'm'},
		{"start-over", required_argument, NULL, 's'},
		{"timeout", required_argument, NULL, 't'}, {NULL, 0, NULL, 0}};
	uint64_t machines = 500;
	int code, err = 0;

	*options = (struct storm_options){.start_over_ms = 10000, .timeout_ms = 300000};
	while (err == 0 && (code = getopt_long(argc, argv, "", known, NULL)) != -1) {
		switch (code) {
		case 'i': options->interface = optarg; break;
		case 'f': options->files = optarg; break;
		case 'j': options->json = optarg; break;
		case 'm': err = text_u64_parse(optarg, STORM_MACHINES_MAX, &machines); break;
		case 's': err = text_duration_parse(optarg, &options->start_over_ms); break;
		case 't': err = text_duration_parse(optarg, &options->timeout_ms); break;
		default: return usage("an option that is not known");
		}
	}
	options->machines = (size_t)machines;
	if (err != 0 || optind != argc || machines == 0)
		return usage("a number is wrong, or there is a word too much");
	return options->interface == NULL || options->files == NULL
		       ? usage("--interface and --files are needed")
		       : 0;
}

static int read_file(const char *directory, const char *name, struct storm_file *file)
{
	char path[4096];
	struct stat about;
	FILE *in;

	snprintf(path, sizeof path, "%s/%s", directory, name);
	in = fopen(path, "rb");
	if (in == NULL || fstat(fileno(in), &about) != 0 || strlen(name) >= sizeof file->name)
		return -1;
	strcpy(file->name, name);
	file->size = (size_t)about.st_size;
	file->bytes = malloc(file->size + 1);
	if (file->bytes == NULL || fread(file->bytes, 1, file->size, in) != file->size) {
		fclose(in);
		return -1;
	}
	fclose(in);
	return 0;
}

static int read_files(struct storm *storm)
{
	DIR *directory = opendir(storm->options.files);
	const struct dirent *entry;

	while (directory != NULL && (entry = readdir(directory)) != NULL) {
		if (entry->d_name[0] != '.' && storm->world.file_count < STORM_FILES_MAX &&
			read_file(storm->options.files, entry->d_name,
				&storm->file[storm->world.file_count++]) != 0) {
			closedir(directory);
			return -1;
		}
	}
	if (directory != NULL)
		closedir(directory);
	storm->world.files = storm->file;
	return storm->world.file_count > 0 ? 0 : -1;
}

static uint64_t spent_ms(const struct storm *storm)
{
	return uv_now(&storm->loop) - storm->began_ms;
}

static void on_message(void *ctx, const struct dhcp4_message *message)
{
	struct storm *storm = ctx;
	uint32_t number = storm_machine_of_mac(message->header.chaddr);

	if (number < storm->options.machines)
		storm_machine_on_message(&storm->machine[number], message);
}

static const char *on_address(void *ctx, const struct storm_machine *machine, uint32_t ip)
{
	const struct storm *storm = ctx;

	for (size_t i = 0; i < storm->options.machines; i++)
		if (storm->machine[i].ip == ip && &storm->machine[i] != machine)
			return "the address is another machine's";
	return NULL;
}

static void on_end(void *ctx, const struct storm_machine *machine)
{
	struct storm *storm = ctx;

	(void)machine;
	if (++storm->ended == storm->options.machines)
		uv_stop(&storm->loop);
}

static void on_tick(uv_timer_t *timer)
{
	struct storm *storm = timer->data;

	storm_report_progress(storm->machine, storm->options.machines, spent_ms(storm), stdout);
}

static void on_limit(uv_timer_t *timer)
{
	uv_stop(timer->loop);
}

static void start(struct storm *storm)
{
	size_t count = storm->options.machines;

	storm->began_ms = uv_now(&storm->loop);
	uv_timer_init(&storm->loop, &storm->ticker);
	uv_timer_init(&storm->loop, &storm->limit);
	storm->ticker.data = storm->limit.data = storm;
	uv_timer_start(&storm->ticker, on_tick, 1000, 1000);
	uv_timer_start(&storm->limit, on_limit, storm->options.timeout_ms, 0);
	for (size_t i = 0; i < count; i++) {
		storm_machine_init(&storm->machine[i], &storm->world, (unsigned)i);
		storm_machine_start(&storm->machine[i], storm->options.start_over_ms * i / count);
	}
}

static int report(const struct storm *storm)
{
	size_t count = storm->options.machines, booted = 0;
	FILE *json;

	storm_report_progress(storm->machine, count, spent_ms(storm), stdout);
	storm_report_text(storm->machine, count, stdout);
	if (storm->options.json != NULL) {
		json = fopen(storm->options.json, "w");
		if (json == NULL) {
			fprintf(stderr, "pxe_storm: %s: %s\n", storm->options.json,
				strerror(errno));
			return 2;
		}
		storm_report_json(storm->machine, count, spent_ms(storm), json);
		fclose(json);
	}
	for (size_t i = 0; i < count; i++)
		booted += storm->machine[i].state == STORM_BOOTED;
	return booted == count ? 0 : 1;
}

int main(int argc, char **argv)
{
	struct storm storm = {.ended = 0};
	struct storm_link_config link = {
		.loop = &storm.loop, .ctx = &storm, .on_message = on_message};
	int err = read_options(argc, argv, &storm.options);

	if (err != 0)
		return err;
	if (read_files(&storm) != 0) {
		fprintf(stderr, "pxe_storm: %s: no files, or they cannot be read\n",
			storm.options.files);
		return 2;
	}
	storm.machine = calloc(storm.options.machines, sizeof *storm.machine);
	link.interface = storm.options.interface;
	err = storm.machine == NULL ? -ENOMEM : uv_loop_init(&storm.loop);
	err = err != 0 ? err : storm_link_open(&link, &storm.world.link);
	if (err != 0) {
		fprintf(stderr, "pxe_storm: interface %s: %s\n", storm.options.interface,
			strerror(-err));
		return 2;
	}
	storm.world.loop = &storm.loop;
	storm.world.ctx = &storm;
	storm.world.on_address = on_address;
	storm.world.on_end = on_end;
	start(&storm);
	uv_run(&storm.loop, UV_RUN_DEFAULT);
	/* Machines that are still booting have handles in the loop: the process's end closes them.
	 */
	exit(report(&storm));
}
