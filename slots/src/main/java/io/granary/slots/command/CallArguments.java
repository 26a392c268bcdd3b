package io.granary.slots.command;

import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import java.lang.foreign.MemorySegment;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The first part of a {@link SlotCall}: the arguments of its request, the place of its keys, and its time. */
public abstract class CallArguments {

    private static final int NO_ARGUMENT = -1;

    private final Keyspace keyspace;
    private final ReplyWriter reply;
    private final RandomGenerator random;

    private Request request = new Request();
    private int database;
    private int slot;
    private long nowMs;
    private @Nullable SlotStore store;
    private int hashedArgument = NO_ARGUMENT;
    private long hashOfArgument;
    private @Nullable KeyCheck keyCheck;

    CallArguments(Keyspace keyspace, ReplyWriter reply, RandomGenerator random) {
        this.keyspace = keyspace;
        this.reply = reply;
        this.random = random;
    }

    final void take(Request newRequest, int ofDatabase, int ofSlot, long atMs) {
        request = newRequest;
        database = ofDatabase;
        slot = ofSlot;
        nowMs = atMs;
        store = null;
        hashedArgument = NO_ARGUMENT;
    }

    /** Stores the known hash of an argument that is a key, so that the call need not compute it. */
    final void takeHash(int argument, long hash) {
        hashedArgument = argument;
        hashOfArgument = hash;
    }

    /** In tests, restricts the call that has just begun to the keys that its command declares. Use it for all calls of an instance. */
    public final void checkKeysOf(Command<?> command) {
        if (KeyCheck.ON) {
            keyCheck = keyCheck == null ? new KeyCheck() : keyCheck;
            keyCheck.begin(command, request);
        }
    }

    /** Called for each use of an argument as a key. */
    final void usesKey(int arg) {
        if (KeyCheck.ON && keyCheck != null) {
            keyCheck.requireDeclared(this, arg);
        }
    }

    public final Request request() {
        return request;
    }

    public final ReplyWriter reply() {
        return reply;
    }

    public final Keyspace keyspace() {
        return keyspace;
    }

    public final RandomGenerator random() {
        return random;
    }

    /** Unix time of the call. */
    public final long nowMs() {
        return nowMs;
    }

    /** The number of arguments, the command's name included. */
    public final int argc() {
        return request.count();
    }

    /** Whether argument {@code i} is this word. The case of the argument does not matter; {@code word} is upper case. */
    public final boolean is(int i, String word) {
        return request.is(i, word);
    }

    /** Whether an argument is this one character. */
    public final boolean is(int i, char sign) {
        return request.length(i) == 1 && request.at(i, 0) == sign;
    }

    /** Argument {@code i} as a 64-bit integer. */
    public final long integerArg(int i) {
        return Arguments.integer(request, i);
    }

    /** As {@link #integerArg(int)}. An integer below {@code least} throws the given error. */
    public final long integerArg(int i, long least, CommandException tooSmall) {
        long value = integerArg(i);
        if (value < least) {
            throw tooSmall;
        }
        return value;
    }

    public final double floatArg(int i) {
        return Arguments.decimal(request, i);
    }

    /** Argument {@code i} as a database of the server that the caller uses. The result is the index in the keyspace. */
    public final int databaseArg(int i) {
        int number = Arguments.integer32(request, i);
        if (number < 0 || number >= keyspace.numbers().countAtServer(database)) {
            throw Errors.DB_INDEX_OUT_OF_RANGE;
        }
        return keyspace.numbers().ofClient(database, number);
    }

    public final int database() {
        return database;
    }

    /** The store of this call's slot in the call's database. */
    public final SlotStore store() {
        SlotStore found = store;
        if (found == null) {
            found = keyspace.store(database, slot);
            store = found;
        }
        return found;
    }

    /** The store of this call's slot in another database; the same lock guards it. */
    public final SlotStore store(int otherDatabase) {
        return otherDatabase == database ? store() : keyspace.store(otherDatabase, slot);
    }

    /** The keyed hash of an argument that is a key. The last result is cached. */
    public final long hash(int arg) {
        usesKey(arg);
        if (arg != hashedArgument) {
            hashOfArgument = keyspace.hash(request.bytes(), request.offset(arg), request.length(arg));
            hashedArgument = arg;
        }
        return hashOfArgument;
    }

    /** The keyed hash of a key of this call's slot that is not an argument. The body itself has to check the rights for such a key. */
    public final long hash(MemorySegment key, long offset, int length) {
        if (KeyCheck.ON && keyCheck != null) {
            keyCheck.requireInLockedSlot(this, key, offset, length);
        }
        return keyspace.hash(key, offset, length);
    }

    final int slot() {
        return slot;
    }
}
