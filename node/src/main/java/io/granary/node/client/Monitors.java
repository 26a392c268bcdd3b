package io.granary.node.client;

import io.granary.node.acl.Redaction;
import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.resp.Request;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;

/** The clients that watch every command: MONITOR. */
public final class Monitors {

    /** The most bytes of an argument that MONITOR shows, and of all arguments together: the lines are built on the heap. */
    private static final int ARGUMENT_BYTES_MAX = 64 * 1024;
    private static final int LINE_BYTES_MAX = 1024 * 1024;

    private final List<ClientSession> watchers = new CopyOnWriteArrayList<>();
    private volatile boolean any;

    /** Whether a client runs MONITOR; read for every command. */
    public boolean any() {
        return any;
    }

    public synchronized void add(ClientSession session) {
        watchers.add(session);
        any = true;
    }

    public synchronized void remove(ClientSession session) {
        watchers.remove(session);
        any = !watchers.isEmpty();
    }

    /**
     * Sends a request to all monitors of the client's server, as {@code 1339518083.107412 [0 127.0.0.1:60866] "keys" "*"}. Secret arguments
     * are hidden. For a command of a script, the line has {@code lua} in the place of the address.
     */
    public void tell(Caller client, boolean ofScript, Request request, BitSet secret, long unixMicros) {
        StringBuilder line = new StringBuilder(64);
        line.append('+').append(unixMicros / 1_000_000).append('.');
        line.append(String.format(Locale.ROOT, "%06d", unixMicros % 1_000_000));
        line.append(" [").append(client.profile().database()).append(' ').append(ofScript ? "lua" : client.profile().address()).append(']');
        for (int i = 0; i < request.count(); i++) {
            line.append(' ');
            if (line.length() > LINE_BYTES_MAX) {
                line.append("... (").append(request.count() - i).append(" more arguments)");
                break;
            }
            byte[] shown = secret.get(i) ? Redaction.text() : request.toBytes(i, ARGUMENT_BYTES_MAX);
            line.append(CliText.of(new Frame.Bulk(shown)));
            if (request.length(i) > ARGUMENT_BYTES_MAX) {
                line.append("... (").append(request.length(i) - ARGUMENT_BYTES_MAX).append(" more bytes)");
            }
        }
        byte[] bytes = line.append("\r\n").toString().getBytes(StandardCharsets.ISO_8859_1);
        for (ClientSession watcher : watchers) {
            if (watcher.standaloneServer() == client.standaloneServer()) {
                watcher.pushes().send(bytes);
            }
        }
    }
}
