/**
 * Brings the keys of a server without cluster mode into a cluster, or into a standalone server inside the cluster.
 *
 * <p>The keys pass through this process. So the server needs no way to the nodes, no TLS and no password of them, and its keys can go to
 * any database. A batch of keys takes these steps:
 *
 * <pre>
 * server     WATCH keys, PTTL, DUMP --+                     +-- MULTI, UNLINK keys, EXEC
 * owner                               +-- RESTORE keys, OK--+
 * </pre>
 *
 * <p>If a client has changed one of the keys meanwhile, EXEC does nothing, and the keys are sent again. An interruption leaves some keys on
 * both sides. The next import finds them among the {@code UnfinishedKeys}, compares their values, and goes on.
 */
package io.granary.tools.importing;
