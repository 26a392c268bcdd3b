/**
 * Compression of whole files and streams, in the format of Valkey 9.2: an {@link io.granary.persistence.codec.Envelope}, and a standard
 * frame of LZ4 or Zstandard. A native library is loaded at its first use. This package knows nothing about the content of a stream, and
 * never holds more than one block and one window of it.
 */
package io.granary.persistence.codec;
