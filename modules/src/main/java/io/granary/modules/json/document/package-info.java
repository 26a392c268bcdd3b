/**
 * JSON documents in the binary form in which they are stored, and their conversion from and to JSON text.
 *
 * <p>A document is one sequence of bytes: a value begins with a byte that tells its type ({@link
 * io.granary.modules.json.document.Form}), and an array or object knows its length, so a reader skips what it does not need. The
 * bytes of a small document lie in the record of its key, those of a large one in a {@link io.granary.slots.tree.ByteTree}.
 * {@link io.granary.modules.json.document.Document} reads both. This package must not depend on keys or commands.
 *
 * <p>The leaves of a {@code ByteTree} may end anywhere, also within a value (docs/internals/adr/0014).
 */
package io.granary.modules.json.document;
