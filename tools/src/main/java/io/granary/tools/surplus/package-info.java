/**
 * The surplus of a closed site: the writes that it had accepted, and that never reached the site that has taken over. The replication logs
 * after the offsets of the take-over name the keys, and a backup of the closed site has their values. The package only reads from the site.
 * It never replaces a saved file by one that may contain less, and it reports each slot for which it cannot name all keys. It prints
 * nothing.
 */
package io.granary.tools.surplus;
