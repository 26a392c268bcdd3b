/**
 * What the five types of Redis's module for probabilistic types (RedisBloom) share: Bloom filters, Cuckoo filters, Count-Min sketches,
 * Top-K lists and t-digests. This package calls all of them sketches. It must not know any one of them.
 *
 * <p>A sketch is a sequence of bytes without addresses: a {@link io.granary.modules.sketch.Header}, and then blocks whose lengths follow
 * from it. Commands read and change these bytes through {@link io.granary.modules.sketch.SketchValue}, and the rest of the server
 * through a {@link io.granary.modules.sketch.SketchKind}.
 */
package io.granary.modules.sketch;
