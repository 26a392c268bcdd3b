package io.granary.tools.cluster;

import io.granary.node.commands.PayloadDigest;
import io.granary.persistence.rdb.RdbException;
import io.granary.resp.Frame;
import io.granary.slots.packed.NativeBytes;
import io.granary.tools.client.Access;
import io.granary.tools.client.Payloads;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;

/** The keys of an open slot that two nodes both have. Two of them are equal if they have the same value, and both or neither expire. */
record DoubleKeys(List<Frame> equal, List<Frame> different) {

    static DoubleKeys among(List<Frame> keys, int database, NodeReport one, NodeReport other, Access access) throws IOException {
        DoubleKeys found = new DoubleKeys(new ArrayList<>(), new ArrayList<>());
        try (Payloads here = new Payloads(one.address(), access); Payloads there = new Payloads(other.address(), access)) {
            here.select(database);
            there.select(database);
            for (Frame key : keys) {
                byte[] name = ((Frame.Bulk) key).bytes();
                try (NativeBytes ours = new NativeBytes(); NativeBytes theirs = new NativeBytes()) {
                    if (here.readInOpenSlot(name, ours) && there.readInOpenSlot(name, theirs)) {
                        boolean same = here.persistsInOpenSlot(name) == there.persistsInOpenSlot(name) && areEqual(ours, theirs);
                        (same ? found.equal : found.different).add(key);
                    }
                }
            }
        }
        return found;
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
