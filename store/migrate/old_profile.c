#include "store/migrate/old_profile.h"

#include "proto/base/array.h"
#include "proto/base/array_value.h"
#include "proto/base/hash.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/profile/erases.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define IMAGE_URL       "{{image_url}}"
#define WINPE_FILES     "winpe/" /* add-os puts the programs and drivers for Windows PE there */
#define PATH_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-~%+"

/* The fingerprints of each recipe, with every choice of secrets. */
/* clang-format off */
static const uint64_t released[] = {
	/* 0.4.0 */
	0x2ca0211ad24a1b4c, 0xa48a04b52cc77aae, 0xa34b15ba061e0d95, 0xb3b0025b57c144f4,
	0x6780b86ae6a64ef8, 0xb901c69c81f58f08, 0x140572b1728e8396, 0xc827c442acef594e,
	0x4d5be948dfe7e1dc, 0xadbd4ace4c225144, 0x08c0f6e33cbb45d2, 0xbce34874771c1b8a,
	0x971d464d75b84419, 0x8214308efd803dd7, 0xebb5608dcc9093da, 0x8671e805038b546d,
	0xff4f22c1e43ebcb7, 0x477cc28365fa68c9, 0xb11df282350abecc, 0x4bda79f96c057f5f,
	0x9fc5601d4a46979f, 0x2c5c80386f89b5aa, 0xd0daeb512fe2ddca, 0x3b827dde9a837ff0,
	0x007f7eb24552e722, 0x0496916f4b7a2ce7, 0xa914fc880bd35507, 0x13bc8f157673f72d,
	0x93986ad144d22176, 0x0f08dab2be088c0b, 0x0811c5b3afe1506b, 0x6a24fba9a704e863,
	0x655bfcc7881a50d1, 0x1e2ed858e9025651, 0x1737c359dadb1ab1, 0x7481fa6db3141b17,
	0xf09c7d3f058a9d4c, 0xf4d97ff56d4dc42d, 0xede26af65f26888d, 0x4ff5a0ec564a2085,
	0x4b2ca20a375f88f3, 0x03ff7d9b98478e73, 0xfd08689c8a2052d3, 0x5a529fb062595339,
	0x171458e00eb325c2, 0x83df0ff75dbb6173, 0x510fb451ddc0fa05, 0xe422895b88c36e6b,
	0x5966a344c3a54b7a, 0x073465d6c82fa8ae, 0x853aa5066cb6b75a, 0x73f819d1ff04041e,
	/* 0.5.0 */
	0xb3a46ea362e36f56, 0xb5f92b2ed177a7b6, 0x3b508cb5754283f5, 0xad485afe16374578,
	0xd95ccc3405b39d75, 0x466b44aebc60fa85, 0x6e0ab8a3ab61a58f, 0x3dba747e01209847,
	0xbf37fd11fef53059, 0x3b26c8e0868dbcc1, 0x62c63cd5758e67cb, 0x3275f8afcb4d5a83,
	0xd494dd384510d1e7, 0x672f1d53f0863ac5, 0x7d2ca940711dba54, 0x7fab816ab3f743bf,
	0x3cc6b9acb3974a85, 0x2c97af48590065b7, 0x42953b34d997e546, 0x4514135f1c716eb1,
	0xc2af69faeb3d2532, 0xb7d7ade6e22f5a89, 0xdbee2757ea9f3ed9, 0xaf26ddb626eef84b,
	0x2369888fe64974b5, 0x9011bf1dbe1fd1c6, 0xb428388ec68fb616, 0x8760eeed02df6f88,
	0x2462af5d74f58abf, 0xc4da633ebc2229e8, 0x73f16e553a200d88, 0xe318725ef0ee2528,
	0xe61e9737785d5ba2, 0xbc29930e00e1c7aa, 0x6b409e247edfab4a, 0xdd6dc706bd1cf964,
	0x8166c1cb35ae0695, 0xaaab08816b67620a, 0x59c21397e96545aa, 0xc8e917a1a0335d4a,
	0xcbef3c7a27a293c4, 0xa1fa3850b026ffcc, 0x511143672e24e36c, 0xc33e6c496c623186,
	0xd3ff632b0c1ef3f6, 0xd7fe2ba12ae1b6ab, 0xfd9d19ba17f9632d, 0x491d904fcd275817,
	0x7aaff14a29fbfde1, 0x38f1ae79a495077a, 0x51a8316a7b944b44, 0x4065a6360de19808,
	/* 0.6.0 */
	0xd9269caa226f5dd3, 0xdb7b593591039633, 0xc1a6ea684332f662, 0x339eb8b0e427b7e5,
	0x45fb4892f3a24ba4, 0xb7f0079adae20500, 0x363b8b72ef52affa, 0x101367162e0626b2,
	0xde840c3994a16a2e, 0xde41367fac0da4ea, 0x5c8cba57c07e4fe4, 0x366495faff31c69c,
	0x2f8a5fd502d6e23a, 0x53b1f06e2315a546, 0x92c02dddc5b2341f, 0x8a44d6afd80b8890,
	0x97bc3c49715d5ad8, 0x191a82628b8fd038, 0x5828bfd22e2c5f11, 0x4fad68a44085b382,
	0x6225440428aee55d, 0x723f3edc71f11d1c, 0xdc38310d367582f4, 0xca629e57c5153ece,
	0xc2df629923bb34e0, 0x4a7950134de19459, 0xb47242441265fa31, 0xa29caf8ea105b60b,
	0xddb2cb54d10b51a8, 0x7e2a7f361837f0d1, 0x2d418a4c9635d471, 0xfd3cbe025b687001,
	0x9f6eb32ed473228b, 0xd64ddeb16b5c1283, 0x8564e9c7e959f623, 0xf79212aa2797443d,
	0x3ab6ddc291c3cd7e, 0x63fb2478c77d28f3, 0x13122f8f457b0c93, 0xe30d63450aada823,
	0x853f587183b85aad, 0xbc1e83f41aa14aa5, 0x6b358f0a989f2e45, 0xdd62b7ecd6dc7c5f,
	0x08ee7d4f690b34fd, 0x0ced45c587cdf7b2, 0x9360638a834a2824, 0xdee0da2038781d0e,
	0x27dda564d0b6faa5, 0x2f3a8250993edd55, 0x1df7f71c2b8c2a19,
	/* 0.7.0, before the upgrade is finished */
	0x5dc2bf2d34a7773f, 0x60177bb8a33baf9f, 0xfd97fa5ded0e71a6, 0x6f8fc8a68e033329,
	0xca976b1605da6510, 0x3c8c2a1ded1a1e6c, 0x722c9b68992e2b3e, 0x4c04770bd7e1a1f6,
	0x63202ebca6d9839a, 0x62dd5902be45be56, 0x987dca4d6a59cb28, 0x7255a5f0a90d41e0,
	0xb4268258150efba6, 0xd84e12f1354dbeb2, 0xceb13dd36f8daf63, 0xc635e6a581e703d4,
	0x1c585ecc83957444, 0x9db6a4e59dc7e9a4, 0x9419cfc7d807da55, 0x8b9e7899ea612ec6,
	0xe6c166873ae6fec9, 0xf6db615f84293688, 0x18294102e050fe38, 0x0653ae4d6ef0ba12,
	0x477b851c35f34e4c, 0xcf1572966019adc5, 0xf0635239bc417575, 0xde8dbf844ae1314f,
	0x624eedd7e3436b14, 0x02c6a1b92a700a3d, 0xb1ddaccfa86deddd, 0x392dcdf80543eb45,
	0x240ad5b1e6ab3bf7, 0x123eeea715378dc7, 0xc155f9bd93357167, 0x3383229fd172bf81,
	0xbf530045a3fbe6ea, 0xe89746fbd9b5425f, 0x97ae521257b325ff, 0x1efe733ab4892367,
	0x09db7af495f07419, 0xf80f93e9c47cc5e9, 0xa7269f00427aa989, 0x1953c7e280b7f7a3,
	0x8d8a9fd27b434e69, 0x918968489a06111e, 0xcf5173802d25a368, 0x1ad1ea15e2539852,
	0xac79c7e7e2ef1411,
	/* 0.8.0, likewise */
	0x3b58a6a36d9dee07, 0x3dad632edc322667, 0xfe4fe108a6e491ea, 0x7047af5147d9536d,
	0xe5da6826ccb55947, 0x2934b151c0f91abb, 0xb09197ade0e8c8f1, 0x5bcefd742ca047c1,
	0x7e632bcd6db477d1, 0x4f85e0369224baa5, 0xd6e2c692b21468db, 0x82202c58fdcbe7ab,
	0xb4563cb6e1d25c04, 0x772c7a49d2171cd0, 0xc443e4e9850b9b15, 0x41e0716272fc8f8e,
	0xfd898c93e66eecb6, 0xddd2e1d59490d74e, 0x2aea4c7547855593, 0xa886d8ee35764a0c,
	0xc4574dfd73dd7591, 0xd47148d5bd1fad50, 0x18e127ad9a271e7c, 0x070b94f828c6da56,
	0x25116c926ee9c514, 0xacab5a0c9910248d, 0xf11b38e4761795b9, 0xdf45a62f04b75193,
	0x3fe4d54e1c39e1dc, 0xe05c892f63668105, 0x8f739445e16464a5, 0x39e5b4a2bf1a0b89,
	0x01a0bd281fa1b2bf, 0x12f6d551cf0dae0b, 0xc20de0684d0b91ab, 0x343b094a8b48dfc5,
	0x9ce8e7bbdcf25db2, 0xc62d2e7212abb927, 0x7544398890a99cc7, 0x1fb659e56e5f43ab,
	0xe771626acee6eae1, 0xf8c77a947e52e62d, 0xa7de85aafc50c9cd, 0x1a0bae8d3a8e17e7,
	0x6b208748b439c531, 0x6f1f4fbed2fc87e6, 0xd0095a2ae6fbc3ac, 0x1b89d0c09c29b896,
	0x8a0faf5e1be58ad9,
};
/* clang-format on */

/* How the paths of these recipes' kernels, initrds and boot loaders end. */
static const char *const boot_files[] = {"amd64/linux", "arm64/linux", "amd64/initrd",
	"arm64/initrd", "amd64/initrd.gz", "arm64/initrd.gz", "casper/vmlinuz", "casper/initrd",
	"images/pxeboot/vmlinuz", "images/pxeboot/initrd.img", "boot/x86_64/loader/linux",
	"boot/x86_64/loader/initrd", "-live-kernel.x86_64", "-live-kernel-x86_64",
	"-live-kernel.aarch64", "-live-kernel-aarch64", "-live-initramfs.x86_64.img",
	"-live-initramfs.aarch64.img", "flatcar_production_pxe.vmlinuz",
	"flatcar_production_pxe_image.cpio.gz", "sources/boot.wim", "efi/boot/bootx64.efi",
	"amd64/bootx64.efi", "keep-seed.sh=conf/param.conf",
	"keep-seed.conf=etc/systemd/system/initrd-switch-root.service.d/pxecluster.conf"};

static bool is_boot_file(const char *path)
{
	for (size_t i = 0; i < ARRAY_COUNT(boot_files); i++)
		if (strlen(path) >= strlen(boot_files[i]) &&
			strcasecmp(path + strlen(path) - strlen(boot_files[i]), boot_files[i]) == 0)
			return true;
	return false;
}

/* A further initrd is the usual way to bring other answers. */
static bool boots_only_the_medium(const Pxe__Profile *profile)
{
	for (size_t i = 0; i < profile->n_initrd; i++)
		if (!is_boot_file(profile->initrd[i]) &&
			strncmp(profile->initrd[i], WINPE_FILES, strlen(WINPE_FILES)) != 0)
			return false;
	for (size_t i = 0; i < profile->n_loaders; i++)
		if (!is_boot_file(profile->loaders[i]->path))
			return false;
	return is_boot_file(profile->kernel) && profile->script[0] == '\0' &&
	       profile->grub_script[0] == '\0' && profile->pxelinux_script[0] == '\0';
}

/* Hashes a word or a line. The path that follows the image's URL depends on the medium. */
static uint64_t hash_piece(uint64_t hash, const char *piece, size_t bytes)
{
	const char *end = piece + bytes, *url = memmem(piece, bytes, IMAGE_URL, strlen(IMAGE_URL));

	if (url != NULL) {
		hash = hash_fnv64(hash, piece, (size_t)(url - piece));
		piece = url + strlen(IMAGE_URL);
		piece += strspn(piece, PATH_CHARACTERS);
	}
	return hash_fnv64(hash_fnv64(hash, piece, (size_t)(end - piece)), "\n", 1);
}

/* The operator may have added harmless arguments with `add-os --args`. */
static uint64_t hash_args(const char *args)
{
	uint64_t hash = HASH_FNV64_START;

	for (const char *at = args; *(at += strspn(at, " \t")) != '\0'; at += strcspn(at, " \t")) {
		const size_t bytes = strcspn(at, " \t");

		if (!erasing_is_harmless_argument(at) || memmem(at, bytes, "{{", 2) != NULL)
			hash = hash_piece(hash, at, bytes);
	}
	return hash;
}

/* ESXi's boot.cfg lists the modules of the medium. */
static uint64_t hash_template(const Pxe__Template *template)
{
	const bool lists_modules = strcmp(template->name, "boot.cfg") == 0;
	uint64_t hash = hash_piece(HASH_FNV64_START, template->name, strlen(template->name));

	for (const char *at = template->text; *(at += strspn(at, "\n")) != '\0';
		at += strcspn(at, "\n"))
		if (!lists_modules || strncmp(at, "modules=", strlen("modules=")) != 0)
			hash = hash_piece(hash, at, strcspn(at, "\n"));
	return hash;
}

/* A site file may list the templates and the seed in another order. */
static uint64_t fingerprint(const Pxe__Profile *profile)
{
	uint64_t sum = hash_args(profile->args);

	for (size_t i = 0; i < profile->n_templates; i++)
		sum += hash_template(profile->templates[i]);
	for (size_t i = 0; i < profile->n_seed; i++)
		sum += hash_piece(HASH_FNV64_START, profile->seed[i], strlen(profile->seed[i]));
	return sum;
}

bool old_profile_promises_permit(const Pxe__Profile *profile)
{
	if (profile->permit[0] != '\0' || !boots_only_the_medium(profile))
		return false;
	return ARRAY_HAS(released, ARRAY_COUNT(released), fingerprint(profile));
}

uint64_t old_profile_hash_start(const Pxe__Host *host)
{
	Pxe__Host part = PXE__HOST__INIT;

	part.hostname = host->hostname;
	part.ip = host->ip;
	part.more_args = host->more_args;
	part.vars = host->vars;
	part.n_vars = host->n_vars;
	part.groups = host->groups;
	part.n_groups = host->n_groups;
	const ProtobufCBinaryData packed = msg_pack(&part.base);
	const uint64_t hash = hash_fnv64(HASH_FNV64_START, packed.data, packed.len);

	free(packed.data);
	return hash;
}
