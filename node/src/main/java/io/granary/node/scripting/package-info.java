/**
 * Scripts and functions: EVAL, FCALL and their families, and what a script finds in the table {@code redis}. The dispatcher
 * reaches this package through {@link io.granary.node.dispatch.SuspendableScripts}.
 *
 * <p>The module {@code lua} runs Lua and does not depend on any other module. {@code node.scripting} has EVAL, functions, and the table
 * {@code redis}. Each event loop has its own interpreter and runs a script with the locks of its keys held. So scripts in
 * different slots run in parallel, unless both may leave their slot ({@code ScriptLocks}).
 * The commands of a script ({@code ScriptCalls}) are one unit in the replication log. FUNCTION
 * changes the libraries with all locks held; they are saved, loaded and replicated with the keys.
 *
 * <p>A script runs in a continuation ({@code ScriptLane}), on a dispatcher of its own. After {@code busy-reply-threshold} the
 * script stops every millisecond, and its event loop serves other clients in between. The script keeps its locks, which are
 * marked ({@code LongHold}). An event loop that needs a marked lock answers BUSY at once. Any other thread waits, without
 * holding another lock. While a script is busy, no key expires or is evicted.
 */
package io.granary.node.scripting;
