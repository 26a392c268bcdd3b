package io.granary.node.features.source;

import io.granary.node.client.Caller;
import io.granary.node.client.ClientSession;
import io.granary.node.client.Preparation;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.SequencedSet;

/**
 * The keys of sources that the running EXEC or script of a client has deleted. Their rows are to be deleted, too, so no row has to be
 * loaded before the same EXEC or script creates the key again. The client forgets them when the EXEC or the script ends.
 */
final class DeletedKeys implements Preparation {

    /** A script may delete any number of keys. The latest ones are remembered. */
    private static final int KEYS_MAX = 10_000;

    private final SequencedSet<ByteBuffer> keys = new LinkedHashSet<>();

    /** The deleted keys of the unit that runs for a client. */
    static DeletedKeys of(Caller caller) {
        if (!(caller instanceof ClientSession session)) {
            return new DeletedKeys();
        }
        if (session.suspension().preparation() instanceof DeletedKeys begun) {
            return begun;
        }
        DeletedKeys none = new DeletedKeys();
        session.suspension().preparation(none);
        return none;
    }

    void add(ByteBuffer key) {
        keys.add(key);
        if (keys.size() > KEYS_MAX) {
            keys.removeFirst();
        }
    }

    boolean contains(ByteBuffer key) {
        return keys.contains(key);
    }
}
