package io.granary.node.features.source;

import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.KeyFlag;
import java.util.Set;

/** What a command does with a key, as far as it matters for a key that comes from a source. */
enum KeyUse {
    /** Needs no value: EXISTS, TTL, SCAN and commands that never wait. */
    NONE,
    /** Reads the value. */
    READ,
    /** Changes a part of the value, or depends on the old one. */
    CHANGE,
    /** Replaces or deletes the value, whatever it is. */
    REPLACE;

    /** The flags of a key whose old value does not matter. */
    private static final int REPLACING = KeyFlag.bits(KeyFlag.OW, KeyFlag.RM);

    /** Commands that return a fact about a value which a missing key does not have. */
    private static final Set<String> MEASURING = Set.of("STRLEN", "HLEN", "HEXISTS", "HSTRLEN");

    /** Commands that only change when a key expires. */
    private static final Set<String> TIMING = Set.of("EXPIRE", "PEXPIRE", "EXPIREAT", "PEXPIREAT", "PERSIST");

    /** Commands that need the value, but only change when it or its fields expire. */
    private static final Set<String> READING_AND_TIMING = Set.of(
            "GETEX", "HGETEX", "HEXPIRE", "HPEXPIRE", "HEXPIREAT", "HPEXPIREAT", "HPERSIST");

    /** Commands that store a value from another server. */
    private static final Set<String> RESTORING = Set.of("RESTORE", "RESTORE-ASKING");

    /** Other commands that change no value, or copy keys to another server. */
    private static final Set<String> INDIFFERENT = Set.of("TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME", "DUMP", "MIGRATE");

    /** Commands that overwrite or delete a value only if it is missing, or has a certain text. */
    private static final Set<String> CONDITIONAL = Set.of("SETNX", "MSETNX", "MSETEX", "RENAMENX", "COPY", "DELIFEQ");

    private static final Set<String> CONDITIONS = Set.of("NX", "XX", "GET", "IFEQ", "IFNE", "IFDEQ", "IFDNE");

    /** @param keyFlags the bits of the key's flags */
    static KeyUse of(Command<?> command, Request request, int keyFlags) {
        if (READING_AND_TIMING.contains(command.name())) {
            return READ;
        }
        if ((keyFlags & KeyFlag.NOT_KEY.bit()) != 0 || command.is(CommandFlag.RUNS_SCRIPT) || command.is(CommandFlag.BLOCKING)
                || !changesValue(command)) {
            return NONE;
        }
        if (command.name().equals("SET")) {
            // the flags of its key do not tell NX and XX
            return hasCondition(request) ? CHANGE : REPLACE;
        }
        if ((keyFlags & REPLACING) != 0) {
            return CONDITIONAL.contains(command.name()) ? CHANGE : REPLACE;
        }
        if ((keyFlags & KeyFlag.RW.bit()) != 0) {
            return CHANGE;
        }
        return (keyFlags & KeyFlag.ACCESS.bit()) != 0 || MEASURING.contains(command.name()) ? READ : NONE;
    }

    /** Whether a command that changes a key changes its value, and does not just copy it from another server. */
    static boolean changesValue(Command<?> command) {
        return !INDIFFERENT.contains(command.name()) && !isTiming(command) && !isRestoring(command);
    }

    /** Whether a command only changes when its key or fields of it expire. */
    static boolean isTiming(Command<?> command) {
        return TIMING.contains(command.name()) || READING_AND_TIMING.contains(command.name());
    }

    /** Whether a command stores a value that comes from another server. */
    static boolean isRestoring(Command<?> command) {
        return RESTORING.contains(command.name());
    }

    private static boolean hasCondition(Request set) {
        for (int i = 3; i < set.count(); i++) {
            for (String condition : CONDITIONS) {
                if (set.is(i, condition)) {
                    return true;
                }
            }
        }
        return false;
    }
}
