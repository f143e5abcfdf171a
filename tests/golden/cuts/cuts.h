/* tests/golden/cuts/cuts.h: the form of VERSION.cuts.xz, which holds the logs of that release with the
 * outcomes that its rules gave. Every entry is thus a cut: a stored state, and the tail after it.
 *
 * CUTS_HEAD, then frames as in tests/golden/log.h:
 *   CUTS_STATE    the name of a log: a state begins, and everything before it is void
 *   CUTS_PUT      size of the key (1), key, value: a record of that state, or one that an entry has set
 *   CUTS_REMOVE   key: a record that an entry has removed
 *   CUTS_ENTRY    packed Batch; its results and its changes follow
 *   CUTS_RESULT   for each command: verdict (1), was_known (1), the address of its lease (0, 4 or 16)
 * No program can record these files again, so this form never changes.
 */
#ifndef TESTS_GOLDEN_CUTS_CUTS_H
#define TESTS_GOLDEN_CUTS_CUTS_H

#define CUTS_HEAD "pxecluster cuts 1\n"

enum cuts_frame {
	CUTS_STATE = 'S',
	CUTS_PUT = 'R',
	CUTS_REMOVE = 'X',
	CUTS_ENTRY = 'E',
	CUTS_RESULT = 'V',
};

#endif
