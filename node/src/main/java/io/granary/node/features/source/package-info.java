/**
 * Keys that come from databases and web services. A command of a client asks {@link io.granary.node.features.source.KeySources} for the
 * keys that it needs before it runs. If one is missing, the client waits, as it waits for a lock, and its request is decoded again when the
 * key is there ({@link io.granary.node.features.source.Loads}).
 *
 * <p>A virtual thread asks the source, and no lock is held meanwhile. One thread of the package stores what was loaded, in the way in
 * which a client would, so replicas and files have it. Event loops never wait for a source.
 */
@NullMarked
package io.granary.node.features.source;

import org.jspecify.annotations.NullMarked;
