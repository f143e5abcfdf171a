#include "ctl/system/recipe_released.h"

#include "proto/base/array.h"
#include "proto/base/sha256.h"
#include "proto/base/text.h"

#include <string.h>

#define DIGEST_BYTES 8

/* The answer files of earlier releases: how the SHA-256 of their normalised text begins. Before a shipped
 * answer file changes, its released text must be listed here. */
static const char *const released[] = {
	"7b23eb11fc63bc78", /* 0.1.0 and 0.2.0: preseed.cfg */
	"9cb4c7fc1ec6b381", /* ks.cfg */
	"da7c87d4a8d56581", /* user-data */
	"764fe021e713fc51", /* 0.3.0: preseed.cfg */
	"b5c4fb3b8afbbfd6", /* ks.cfg */
	"5b8bd19951a3ba79", /* user-data */
	"a90025fe8148eb9b", /* autoinst.xml */
	"e7d28f7fe1a86180", /* profile.jsonnet */
	"a19db69c2706cd08", /* config.ign */
	"2b6d86bad48da28f", /* answer.toml */
	"c41e16fb60e2194c", /* ESXi's ks.cfg */
	"3711140d75845223", /* unattend.xml */
	"0ce632d80b724827", /* 0.4.0: ks.cfg */
	"c7608983b5f14f50", /* user-data */
	"276095720e3a70db", /* autoinst.xml */
	"0bd4644352c1fd09", /* profile.jsonnet */
	"53b763650e2ae046", /* ESXi's ks.cfg */
	"34de0ae1bbebaa09", /* 0.5.0: preseed.cfg */
	"8583f4921572416a", /* ks.cfg */
	"2ec94e73a15f7fc9", /* user-data */
	"6d21ecae1ae98253", /* autoinst.xml */
	"fac2a2c6ad6868ae", /* ESXi's ks.cfg, up to 0.8.0 */
	"765008fadc018b99", /* 0.6.0 and 0.7.0: ks.cfg */
	"66710a80d8f5867c", /* user-data */
	"f80285ecbc54c2e3", /* autoinst.xml */
};

bool recipe_released_has(const char *text)
{
	uint8_t digest[SHA256_BYTES];
	char hex[2 * DIGEST_BYTES + 1];

	sha256_of(text, strlen(text), digest);
	text_hex_format(digest, DIGEST_BYTES, hex, sizeof hex);
	for (size_t i = 0; i < ARRAY_COUNT(released); i++)
		if (strcmp(released[i], hex) == 0)
			return true;
	return false;
}
