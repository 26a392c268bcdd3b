/**
 * t-digests: the commands {@code TDIGEST.*} of Redis's module for probabilistic types. The same commands give the same estimates as in
 * Redis, to the last digit. So the order of the operations on doubles must not change. This package must not know how digests are written
 * to files.
 *
 * <p><b>Reads change the value.</b> A digest collects new observations, and merges them with its centroids when there are many, or when a
 * command needs an estimate. The centroids depend on when this happens. An RDB can only contain merged centroids, so a replica that has
 * loaded a snapshot may have merged earlier than its primary. Therefore a primary replicates the result of each merge, not its cause. A
 * node that may not write merges a copy.
 */
package io.granary.modules.tdigest;
