package io.granary.tools.cluster;

import io.granary.node.commands.PayloadDigest;
import io.granary.persistence.rdb.RdbException;
import io.granary.resp.Frame;
import io.granary.slots.packed.NativeBytes;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;

/** The keys of an open slot that two nodes both have. Two of them are equal if they have the same value, and both or neither expire. */
record DoubleKeys(List<Frame> equal, List<Frame> different) {

    static DoubleKeys among(List<Frame> keys, int database, NodeReport one, NodeReport other, Access access) throws IOException {
        DoubleKeys found = new DoubleKeys(new ArrayList<>(), new ArrayList<>());
        try (Connection here = Connection.open(one.address(), access); Connection there = Connection.open(other.address(), access)) {
            if (database != 0) {
                here.call("SELECT", database);
                there.call("SELECT", database);
            }
            for (Frame key : keys) {
                byte[] name = ((Frame.Bulk) key).bytes();
                try (NativeBytes ours = new NativeBytes(); NativeBytes theirs = new NativeBytes()) {
                    if (read(here, name, ours) && read(there, name, theirs)) {
                        boolean same = persists(here, name) == persists(there, name) && areEqual(ours, theirs);
                        (same ? found.equal : found.different).add(key);
                    }
                }
            }
        }
        return found;
    }

    /** Reads a key at either side of a move key by key. Returns false if this side does not have it. */
    private static boolean read(Connection node, byte[] key, NativeBytes into) throws IOException {
        node.call("ASKING");
        node.send("DUMP", key);
        try {
            return node.readString(into);
        } catch (ErrorReply refused) {
            // while keys return to their owner, its holder answers MOVED for a missing key, and the owner TRYAGAIN
            if (refused.is("ASK", "MOVED", "TRYAGAIN")) {
                return false;
            }
            throw refused;
        }
    }

    /** Whether this side has the key, and without an expiry. */
    private static boolean persists(Connection node, byte[] key) throws IOException {
        node.call("ASKING");
        return node.ask("PTTL", key).equals(":-1");
    }

    private static boolean areEqual(NativeBytes one, NativeBytes other) throws IOException {
        if (MemorySegment.mismatch(one.segment(), 0, one.length(), other.segment(), 0, other.length()) < 0) {
            return true;
        }
        try (PayloadDigest digest = new PayloadDigest()) {
            return digest.of(one.segment(), one.length()).equals(digest.of(other.segment(), other.length()));
        } catch (RdbException _) {
            // a type that this version does not know
            return false;
        }
    }
}
