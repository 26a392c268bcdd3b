package io.granary.tools.loader;

import io.granary.node.config.Latin1;
import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.slots.keyspace.CollectionLimit;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import io.granary.tools.cluster.Databases;
import java.io.IOException;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Reads the attributes of keys from a server: their protection from eviction (BLESS), and their limits (LIMIT). For one thread. */
public final class AttributeReader {

    private static final byte[] ANY_KEY = Latin1.bytes("granary:probe");
    /** A cluster node redirects a command only if it knows the command, and the user may run it. */
    private static final Set<String> REDIRECTIONS = Set.of("MOVED", "ASK");

    private final Set<SideState> readable = EnumSet.noneOf(SideState.class);
    private final Map<SideState, String> denied = new EnumMap<>(SideState.class);

    /** Finds out which attributes the server has. */
    public AttributeReader(Connection server) throws IOException {
        for (SideState attribute : List.of(SideState.BLESS, SideState.LIMIT)) {
            Frame reply = server.callAll(List.<Object[]>of(question(attribute, ANY_KEY))).getFirst();
            if (!(reply instanceof ErrorFrame error) || ErrorText.NO_SUCH_KEY.isIn(error.message())
                    || REDIRECTIONS.contains(error.code())) {
                readable.add(attribute);
            } else if (!error.code().equals("ERR")) {
                // servers and proxies have different texts for an unknown command, but all have that code
                denied.put(attribute, error.message());
            }
        }
    }

    private static Object[] question(SideState attribute, byte[] key) {
        return attribute == SideState.BLESS ? new Object[] {"BLESS", "GET", key} : new Object[] {"GETLIMIT", key};
    }

    /** The attributes that the server has, and that the user may read. */
    Set<SideState> readable() {
        return readable;
    }

    /** The attributes that the user may not read, with the errors of the server. */
    Map<SideState, String> denied() {
        return denied;
    }

    /** Gives keys their attributes. */
    public void read(Databases.Node server, List<LoadedKey> keys) throws IOException {
        for (SideState attribute : readable) {
            List<Frame> replies = server.callAll(keys.stream().map(key -> question(attribute, key.name())).toList());
            for (int i = 0; i < replies.size(); i++) {
                Frame reply = replies.get(i);
                boolean gone = reply instanceof ErrorFrame(String message) && ErrorText.NO_SUCH_KEY.isIn(message);
                List<Frame> words = gone ? List.of() : ErrorReply.check(reply).items();
                if (!words.isEmpty() && attribute == SideState.BLESS) {
                    keys.get(i).bless();
                } else if (!words.isEmpty()) {
                    boolean inBytes = words.getFirst().text().equals("MAXBYTES");
                    keys.get(i).limit(new CollectionLimit(inBytes, Long.parseLong(words.getLast().text())));
                }
            }
        }
    }
}
