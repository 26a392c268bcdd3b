/**
 * Brings the keys of a server without cluster mode into a cluster, or into a standalone server inside the cluster.
 *
 * <p>The keys pass through this process. So the server needs no way to the nodes, no TLS and no password of them, and its keys can go to
 * any database. A batch of keys takes these steps:
 *
 * <pre>
 * server     TS.INFO, WATCH keys, PTTL, DUMP --+                                   +-- MULTI, UNLINK keys, EXEC
 * owner                                        +-- RESTORE, BLESS, LIMIT, TS.INFO--+
 * </pre>
 *
 * <p>The server deletes a key only when its owner has accepted the checksum of the payload and each attribute, and shows each rule.
 *
 * <p>If a client has changed one of the keys meanwhile, EXEC does nothing, and the keys are sent again. An interruption leaves some keys on
 * both sides. The next import finds them among the {@code UnfinishedKeys}, compares their values, and goes on.
 */
package io.granary.tools.importing;
