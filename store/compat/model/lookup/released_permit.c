#include "store/compat/model/lookup/released_permit.h"

#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/rule/profile/erases.h"

#include <string.h>

#define IMAGE_URL "{{image_url}}"

/* The fingerprints of each recipe, with every choice of secrets. tests/lab/install/test_released_permits.py
 * makes these profiles with the released programs, and prints the values that are missing. */
/* clang-format off */
static const uint64_t released[] = {
	/* 0.4.0 */
	0x2ca0211ad24a1b4c, 0xa48a04b52cc77aae, 0xa34b15ba061e0d95, 0xb3b0025b57c144f4,
	0x6780b86ae6a64ef8, 0xb901c69c81f58f08, 0x140572b1728e8396, 0xc827c442acef594e,
	0x4d5be948dfe7e1dc, 0xadbd4ace4c225144, 0x08c0f6e33cbb45d2, 0xbce34874771c1b8a,
	0x1ce565f6657809c7, 0x0e19af8a52614a19, 0x77badf892171a01c, 0x12776700586c60af,
	0xff4f22c1e43ebcb7, 0x477cc28365fa68c9, 0xb11df282350abecc, 0x4bda79f96c057f5f,
	0x9fc5601d4a46979f, 0x2c5c80386f89b5aa, 0xd0daeb512fe2ddca, 0x3b827dde9a837ff0,
	0x007f7eb24552e722, 0x0496916f4b7a2ce7, 0xa914fc880bd35507, 0x13bc8f157673f72d,
	0x93986ad144d22176, 0x0f08dab2be088c0b, 0x0811c5b3afe1506b, 0x6a24fba9a704e863,
	0x655bfcc7881a50d1, 0x1e2ed858e9025651, 0x1737c359dadb1ab1, 0x7481fa6db3141b17,
	0xda74b6e8fcac8fb7, 0x1b9917ada0229490, 0x14a202ae91fb58f0, 0x76b538a4891ef0e8,
	0x71ec39c26a345956, 0x2abf1553cb1c5ed6, 0x23c80054bcf52336, 0x81123768952e239c,
	0x171458e00eb325c2, 0x83df0ff75dbb6173, 0x510fb451ddc0fa05, 0xe422895b88c36e6b,
	0x91e0bc5558e22afe, 0x073465d6c82fa8ae, 0x853aa5066cb6b75a, 0x73f819d1ff04041e,
	/* 0.5.0 */
	0xb3a46ea362e36f56, 0xb5f92b2ed177a7b6, 0x3b508cb5754283f5, 0xad485afe16374578,
	0xd95ccc3405b39d75, 0x466b44aebc60fa85, 0x6e0ab8a3ab61a58f, 0x3dba747e01209847,
	0xbf37fd11fef53059, 0x3b26c8e0868dbcc1, 0x62c63cd5758e67cb, 0x3275f8afcb4d5a83,
	0x5a5cfce134d09795, 0xf3349c4f45674707, 0x0932283bc5fec696, 0x0bb1006608d85001,
	0x3cc6b9acb3974a85, 0x2c97af48590065b7, 0x42953b34d997e546, 0x4514135f1c716eb1,
	0xc2af69faeb3d2532, 0xb7d7ade6e22f5a89, 0xdbee2757ea9f3ed9, 0xaf26ddb626eef84b,
	0x2369888fe64974b5, 0x9011bf1dbe1fd1c6, 0xb428388ec68fb616, 0x8760eeed02df6f88,
	0x2462af5d74f58abf, 0xc4da633ebc2229e8, 0x73f16e553a200d88, 0xe318725ef0ee2528,
	0xe61e9737785d5ba2, 0xbc29930e00e1c7aa, 0x6b409e247edfab4a, 0xdd6dc706bd1cf964,
	0x6b3efb752ccff900, 0xd16aa0399e3c326d, 0x8081ab501c3a160d, 0xefa8af59d3082dad,
	0xf2aed4325a776427, 0xc8b9d008e2fbd02f, 0x77d0db1f60f9b3cf, 0xe9fe04019f3701e9,
	0xd3ff632b0c1ef3f6, 0xd7fe2ba12ae1b6ab, 0xfd9d19ba17f9632d, 0x491d904fcd275817,
	0xdbe183e75704f041, 0x38f1ae79a495077a, 0x51a8316a7b944b44, 0x4065a6360de19808,
	/* 0.6.0 */
	0xd9269caa226f5dd3, 0xdb7b593591039633, 0xc1a6ea684332f662, 0x339eb8b0e427b7e5,
	0x45fb4892f3a24ba4, 0xb7f0079adae20500, 0x363b8b72ef52affa, 0x101367162e0626b2,
	0xde840c3994a16a2e, 0xde41367fac0da4ea, 0x5c8cba57c07e4fe4, 0x366495faff31c69c,
	0xb5527f7df296a7e8, 0xdfb76f6977f6b188, 0x1ec5acd91a934061, 0x164a55ab2cec94d2,
	0x97bc3c49715d5ad8, 0x191a82628b8fd038, 0x5828bfd22e2c5f11, 0x4fad68a44085b382,
	0x6225440428aee55d, 0x723f3edc71f11d1c, 0xdc38310d367582f4, 0xca629e57c5153ece,
	0xc2df629923bb34e0, 0x4a7950134de19459, 0xb47242441265fa31, 0xa29caf8ea105b60b,
	0xddb2cb54d10b51a8, 0x7e2a7f361837f0d1, 0x2d418a4c9635d471, 0xfd3cbe025b687001,
	0x9f6eb32ed473228b, 0xd64ddeb16b5c1283, 0x8564e9c7e959f623, 0xf79212aa2797443d,
	0x248f176c88e5bfe9, 0x8ababc30fa51f956, 0x39d1c747784fdcf6, 0x09ccfafd3d827886,
	0xabfef029b68d2b10, 0xe2de1bac4d761b08, 0x91f526c2cb73fea8, 0x04224fa509b14cc2,
	0x08ee7d4f690b34fd, 0x0ced45c587cdf7b2, 0x9360638a834a2824, 0xdee0da2038781d0e,
	0x890f3801fdbfed05, 0x2f3a8250993edd55, 0x1df7f71c2b8c2a19,
	/* 0.7.0, before the upgrade is finished */
	0x5dc2bf2d34a7773f, 0x60177bb8a33baf9f, 0xfd97fa5ded0e71a6, 0x6f8fc8a68e033329,
	0xca976b1605da6510, 0x3c8c2a1ded1a1e6c, 0x722c9b68992e2b3e, 0x4c04770bd7e1a1f6,
	0x63202ebca6d9839a, 0x62dd5902be45be56, 0x987dca4d6a59cb28, 0x7255a5f0a90d41e0,
	0x39eea20104cec154, 0x645391ec8a2ecaf4, 0x5ab6bccec46ebba5, 0x523b65a0d6c81016,
	0x1c585ecc83957444, 0x9db6a4e59dc7e9a4, 0x9419cfc7d807da55, 0x8b9e7899ea612ec6,
	0xe6c166873ae6fec9, 0xf6db615f84293688, 0x18294102e050fe38, 0x0653ae4d6ef0ba12,
	0x477b851c35f34e4c, 0xcf1572966019adc5, 0xf0635239bc417575, 0xde8dbf844ae1314f,
	0x624eedd7e3436b14, 0x02c6a1b92a700a3d, 0xb1ddaccfa86deddd, 0x392dcdf80543eb45,
	0x240ad5b1e6ab3bf7, 0x123eeea715378dc7, 0xc155f9bd93357167, 0x3383229fd172bf81,
	0xa92b39ef9b1dd955, 0x0f56deb40c8a12c2, 0xbe6de9ca8a87f662, 0x45be0af2e75df3ca,
	0x309b12acc8c5447c, 0x1ecf2ba1f751964c, 0xcde636b8754f79ec, 0x40135f9ab38cc806,
	0x8d8a9fd27b434e69, 0x918968489a06111e, 0xcf5173802d25a368, 0x1ad1ea15e2539852,
	0x0dab5a850ff80671,
};
/* clang-format on */

/* What follows the image's URL in a word or a line is a path that depends on the medium. */
static uint64_t hash_piece(uint64_t hash, const char *piece, size_t bytes)
{
	const char *url = memmem(piece, bytes, IMAGE_URL, strlen(IMAGE_URL));

	hash = hash_fnv64(hash, piece, url != NULL ? (size_t)(url - piece) : bytes);
	return hash_fnv64(hash, "\n", 1);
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
	uint64_t hash = hash_piece(HASH_FNV64_START, template->name, strlen(template->name));

	for (const char *at = template->text; *(at += strspn(at, "\n")) != '\0';
		at += strcspn(at, "\n"))
		if (strncmp(at, "modules=", strlen("modules=")) != 0)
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

bool released_permit_is_promised(const Pxe__Profile *profile)
{
	if (profile->permit[0] != '\0' || profile->script[0] != '\0' ||
		profile->grub_script[0] != '\0' || profile->pxelinux_script[0] != '\0')
		return false;
	const uint64_t found = fingerprint(profile);

	for (size_t i = 0; i < ARRAY_COUNT(released); i++)
		if (released[i] == found)
			return true;
	return false;
}
