package io.granary.tools.dashboard;

import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.NodeDatabase;
import io.granary.tools.cluster.StandaloneReport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/** Finds the keys with one name in all databases, without a scan. */
final class KeyLookup {

    private record Found(Key key, long idleSeconds) {}

    private KeyLookup() {}

    /**
     * Returns the most recently used key first.
     *
     * @param problems gets the reasons why keys may be missing
     */
    static List<Key> named(byte[] name, Picture picture, Access access, Consumer<String> problems) throws IOException {
        List<Found> found = new ArrayList<>();
        for (NodePicture node : picture.owners()) {
            if (!node.slots().contains(Slot.of(name)) && StandaloneReport.servedKeys(node.sample().info()).isEmpty()) {
                continue;
            }
            for (NodeDatabase database : NodeDatabase.withKeys(node.address(), access, problems)) {
                try (Connection connection = database.connect(node.address(), access)) {
                    List<Frame> replies = connection.callAll(
                            List.of(new Object[] {"TYPE", name}, new Object[] {"OBJECT", "IDLETIME", name}));
                    // an error is a redirect, or denies the key to this user
                    if (replies.getFirst() instanceof Frame.SimpleString(String type) && !type.equals("none")) {
                        found.add(new Found(Key.of(name, type, database), ValueReader.number(replies.getLast())));
                    }
                }
            }
        }
        return found.stream().sorted(Comparator.comparingLong(Found::idleSeconds)).map(Found::key).toList();
    }
}
