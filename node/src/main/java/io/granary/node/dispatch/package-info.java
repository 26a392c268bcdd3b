/**
 * The one way for every command. A {@link io.granary.node.dispatch.Unit} says what runs, a {@link io.granary.node.client.Caller}
 * for whom. {@link io.granary.node.dispatch.Dispatcher} decodes the requests of a client, {@code Admission} checks them,
 * {@code Execution} takes the lock of the slot, and {@code LockedExecution} runs the body and logs its changes. The event loop
 * that has read the bytes does all of this, so a pipeline stays in order.
 *
 * <p>EXEC, scripts and blocked clients stand above this package. They reach it through {@code NestedExecution},
 * {@code SuspendableScripts} and {@code BlockedOnKeys}. The replay of streams and files stands above it too, and uses
 * {@code TrustedExecution}. Nothing here does I/O while it holds a lock.
 *
 * <p>Slots share locks in stripes. An event loop waits for a lock no longer than a usual command takes. If a long command holds the
 * lock, only the clients that need the same slot wait, and their event loops serve other clients meanwhile ({@code StripeLock},
 * {@code Suspension}).
 *
 * <p>An event loop runs all complete commands that it has read at once, and then sends their replies with one flush, if these are
 * not longer than a megabyte.
 *
 * <p>A GET and an overwriting SET create no Java object. A request consists of offsets in a buffer, the key is compared where it is
 * in this buffer, and the value is copied from its record to the reply.
 */
package io.granary.node.dispatch;
