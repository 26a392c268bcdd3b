package io.granary.slots.command;

import io.granary.resp.Request;
import io.granary.slots.keyspace.Keyspace;
import java.lang.foreign.MemorySegment;
import java.util.BitSet;

/**
 * Checks that the body of a command uses only the keys that routing and rights have seen, and that they belong to the locked slot. The
 * check runs only in a JVM with assertions, as in tests. It allocates nothing, because some tests count allocations.
 */
final class KeyCheck implements KeyVisitor {

    /** A constant, so that the compiler removes the check from a server. */
    static final boolean ON = KeyCheck.class.desiredAssertionStatus();

    private final BitSet declared = new BitSet();
    private String command = "";

    /** Begins a call of a command. */
    void begin(Command<?> called, Request request) {
        command = called.name();
        declared.clear();
        called.keys(request, this);
    }

    @Override
    public void visit(int argument, int keyFlags) {
        declared.set(argument, (keyFlags & KeyFlag.NOT_KEY.bit()) == 0);
    }

    /** Checks an argument that the body uses as a key. */
    void requireDeclared(CallArguments call, int argument) {
        if (!declared.get(argument)) {
            throw new AssertionError(command + " uses argument " + argument + " as a key, but has not declared it");
        }
        Request request = call.request();
        requireInLockedSlot(call, request.bytes(), request.offset(argument), request.length(argument));
    }

    /** Checks any key that the body uses. */
    void requireInLockedSlot(CallArguments call, MemorySegment key, long offset, int length) {
        Keyspace keyspace = call.keyspace();
        int slot = keyspace.numbers().slotOf(call.database(), key, offset, length);
        if (slot != call.slot()) {
            throw new AssertionError(command + " runs in slot " + call.slot() + ", but uses a key of slot " + slot);
        }
        if (!keyspace.lock(slot).heldByCurrentThread()) {
            throw new AssertionError(command + " uses a key without the lock of slot " + slot);
        }
    }
}
