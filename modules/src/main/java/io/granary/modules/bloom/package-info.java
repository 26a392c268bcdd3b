/**
 * Bloom filters: the value of a key, and the commands of Redis's module for probabilistic types (RedisBloom, rebloom.c).
 *
 * <p>{@link io.granary.modules.bloom.BloomValue} connects a key with its filters, and {@link io.granary.modules.bloom.ChainHeader}
 * describes them. Redis and Granary exchange filters, so the same items must set the same bits in both. This package must not know
 * how filters are written to files.
 *
 * <p>A value is a sequence of bytes: first the {@code ChainHeader}, then the bits of the filters.
 */
package io.granary.modules.bloom;
