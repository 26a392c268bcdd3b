package io.granary.node.replication;

import io.granary.node.network.Identification;
import io.granary.node.network.Identification.Outcome;
import io.granary.node.network.Login;
import io.granary.persistence.codec.Codec;
import io.granary.resp.RequestEncoder;
import io.granary.slots.command.FeatureLevel;
import java.io.ByteArrayOutputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The replica's side of the handshake with its primary: the requests that it sends, and its decisions after each answer. This class
 * uses neither sockets nor time.
 *
 * <pre>
 * PING                                        +PONG, or an error that asks for a password
 * AUTH [user] password                        +OK, or the error of a primary without a password
 * REPLCONF listening-port, ip-address,        +OK, or errors of old primaries, which do no harm
 *          version, capa
 * REPLCONF get node-id                        in a cluster: see {@link Identification}
 * PSYNC id offset [FAILOVER]                  +FULLRESYNC id offset | +CONTINUE [id] | errors
 * </pre>
 *
 * Source: syncWithMaster and slaveTryPartialResynchronization in replication.c of Redis 7.4.
 */
public final class Handshake {

    /**
     * After this silence of the primary, the replica sends a newline each second. A machine that has lost its power and has started again
     * resets the connection only if it gets some bytes. A primary that lets its replica wait sends newlines itself, and must get none:
     * redis-server begins its {@code repl-diskless-sync-delay} anew with each byte of a replica.
     */
    public static final long PROBE_AFTER_MS = 2500;

    private static final int ID_LENGTH = 40;

    /**
     * The version of Valkey whose snapshots and commands this node understands. Valkey tells only replicas with a new enough version about
     * migrating and importing slots, and sends only them hashes whose fields expire.
     */
    private static final String VALKEY_VERSION = "9.1.0";

    /**
     * What a replica tells its primary about itself.
     *
     * @param login with what the replica logs in
     * @param port the port that INFO and ROLE of the primary show
     * @param announcedHost the host that INFO and ROLE of the primary show, or empty
     * @param identity the replica's node ID, a colon and the ID of its session; empty outside a cluster
     * @param databases how many databases of the cluster the replica has; 1 outside a cluster
     * @param keepsData whether a full sync must not replace writes that the primary has forgotten
     * @param committedOffset see {@link ReplicationLog#committedOffset}
     * @param codec the strongest one that the replica accepts for a snapshot; null for none
     */
    public record Introduction(
            Login login, int port, String announcedHost, String identity, int databases, boolean keepsData, long committedOffset,
            @Nullable Codec codec) {

        /** Outside a cluster. */
        public Introduction(Login login, int port, String announcedHost) {
            this(login, port, announcedHost, "", 1, false, 0, null);
        }
    }

    /**
     * The point at which the replica wants to continue.
     *
     * @param id the ID of the replica's history, or null for none
     * @param next the first offset that the replica does not have
     * @param takeOver whether the other node has to become the primary first: FAILOVER
     */
    public record Wish(@Nullable String id, long next, boolean takeOver) {}

    /** The next action after an answer. */
    public sealed interface Step {

        /** Send the next requests of the handshake. */
        record Send(byte[] requests) implements Step {}

        /** Wait for another answer. */
        record Wait() implements Step {
            private static final Wait FOR_MORE = new Wait();
        }

        /** A full sync: a snapshot comes, then the stream after {@code offset}. */
        record FullSync(String id, long offset) implements Step {}

        /** A partial sync: the stream continues where the replica asked. {@code id} is the new replication ID, or null. */
        record Continue(@Nullable String id) implements Step {}

        /** The primary cannot do it now, but perhaps soon. */
        record Retry(String reason) implements Step {}

        /** The attempt has failed. An operator may be able to correct the cause. */
        record Refuse(String reason) implements Step {}
    }

    /** The request that the next answer belongs to. */
    private enum Question { PING, TRIAL_AUTH, AUTH, LISTENING_PORT, IP_ADDRESS, CAPA, VERSION, NODE_ID, PSYNC }

    private final Introduction introduction;
    private final Wish wish;
    private final @Nullable String nodeId;
    private final Identification identification;
    private final Queue<Question> open = new ArrayDeque<>();
    private final StringBuilder oddities = new StringBuilder();
    private boolean withRedis;

    public Handshake(Introduction introduction, Wish wish) {
        this(introduction, wish, null);
    }

    /**
     * @param nodeId the node ID of the primary, or null. Another node may run at the address of a failed primary. Its data, perhaps
     *     none, must not replace the data of this replica.
     */
    Handshake(Introduction introduction, Wish wish, @Nullable String nodeId) {
        this.introduction = introduction;
        this.wish = wish;
        this.nodeId = nodeId;
        identification = new Identification(nodeId == null ? "" : nodeId);
    }

    /**
     * The word for {@code REPLCONF capa} that accepts snapshots with this codec or a weaker one. Valkey's words {@code lz4} and
     * {@code zstd} would also accept a compressed stream of commands.
     */
    public static String capability(Codec codec) {
        return "codec:" + codec.word();
    }

    /** The first request. */
    public byte[] opening() {
        open.add(Question.PING);
        return RequestEncoder.encode("PING");
    }

    /** Errors of the primary that do no harm, for the log; empty if there were none. */
    String oddities() {
        return oddities.toString();
    }

    /** Whether the primary is Redis. Granary and Valkey know {@code REPLCONF version}. */
    boolean isWithRedis() {
        return withRedis;
    }

    /** Takes the next line of an answer, without its line end. Empty lines only keep the link alive and are ignored. */
    public Step answered(String line) {
        if (line.isEmpty()) {
            return Step.Wait.FOR_MORE;
        }
        Question question = open.remove();
        return switch (question) {
            case PING -> afterPing(line);
            case TRIAL_AUTH -> introduce(introduction.login().after(line));
            case AUTH -> line.startsWith("-") && !Login.isHarmless(line)
                    ? new Step.Refuse("Unable to AUTH to MASTER: " + line) : Step.Wait.FOR_MORE;
            case LISTENING_PORT, IP_ADDRESS, CAPA, VERSION -> afterWord(question, line);
            case NODE_ID -> afterNodeId(line);
            case PSYNC -> afterPsync(line);
        };
    }

    private Step afterPing(String line) {
        boolean fine = line.startsWith("+") || line.startsWith("-NOAUTH") || line.startsWith("-NOPERM")
                || line.startsWith("-ERR operation not permitted");
        if (!fine) {
            String reason = "Error reply to PING from master: '" + line + "'";
            return line.startsWith("-LOADING") || line.startsWith("-MASTERDOWN")
                    ? new Step.Retry(reason) : new Step.Refuse(reason);
        }
        if (introduction.login().hasFallback()) {
            open.add(Question.TRIAL_AUTH);
            return new Step.Send(introduction.login().request());
        }
        return introduce(introduction.login());
    }

    private Step introduce(Login login) {
        ByteArrayOutputStream requests = new ByteArrayOutputStream();
        if (!login.isEmpty()) {
            ask(requests, Question.AUTH, login.request());
        }
        ask(requests, Question.LISTENING_PORT,
                RequestEncoder.encode("REPLCONF", "listening-port", Integer.toString(introduction.port())));
        if (!introduction.announcedHost().isEmpty()) {
            ask(requests, Question.IP_ADDRESS,
                    RequestEncoder.encode("REPLCONF", "ip-address", introduction.announcedHost()));
        }
        // a primary of Granary expects more databases because of the version, until it reads their number
        ask(requests, Question.VERSION, RequestEncoder.encode("REPLCONF", "version", VALKEY_VERSION));
        // Primaries ignore capabilities that they do not know. They close the connection of a replica without the password after a request
        // with more than ten arguments, and the reason would stay unknown here.
        String level = "level:" + FeatureLevel.LATEST.number();
        ask(requests, Question.CAPA, RequestEncoder.encode("REPLCONF", "capa", "eof", "capa", "psync2", "capa", "setslot", "capa", level));
        List<String> words = new ArrayList<>(List.of("REPLCONF", "capa", "databases:" + introduction.databases()));
        if (!introduction.identity().isEmpty()) {
            words.addAll(List.of("capa", "node:" + introduction.identity()));
        }
        if (introduction.keepsData()) {
            words.addAll(List.of("capa", "keeps-data"));
        }
        if (introduction.codec() != null) {
            words.addAll(List.of("capa", capability(introduction.codec())));
        }
        ask(requests, Question.CAPA, RequestEncoder.encode(words.toArray(String[]::new)));
        if (introduction.committedOffset() > 0) {
            ask(requests, Question.CAPA, RequestEncoder.encode("REPLCONF", "capa", "committed:" + introduction.committedOffset()));
        }
        if (nodeId != null) {
            ask(requests, Question.NODE_ID, identification.request());
        }
        return new Step.Send(requests.toByteArray());
    }

    private void ask(ByteArrayOutputStream requests, Question question, byte[] request) {
        open.add(question);
        requests.writeBytes(request);
    }

    private Step afterWord(Question question, String line) {
        withRedis |= question == Question.VERSION && line.startsWith("-ERR");
        if (line.startsWith("-") && question != Question.VERSION) {
            String word = question.name().toLowerCase(Locale.ROOT).replace('_', '-');
            oddities.append(oddities.isEmpty() ? "" : "; ")
                    .append("(Non critical) Master does not understand REPLCONF ").append(word).append(": ").append(line);
        }
        return open.isEmpty() ? psync() : Step.Wait.FOR_MORE;
    }

    private Step afterNodeId(String line) {
        return switch (identification.answered(line)) {
            case Outcome.Open(byte[] request) -> {
                open.add(Question.NODE_ID);
                yield request.length == 0 ? Step.Wait.FOR_MORE : new Step.Send(request);
            }
            case Outcome.Accepted _ -> psync();
            case Outcome.Stranger(String name) -> new Step.Retry("at this address is " + name + ", and not my master " + nodeId);
            // the same messages as for PSYNC, which would get this error next
            case Outcome.Refused _ -> afterPsync(line);
        };
    }

    private Step psync() {
        String id = wish.id() == null ? "?" : wish.id();
        String offset = Long.toString(wish.id() == null ? -1 : wish.next());
        open.add(Question.PSYNC);
        return new Step.Send(wish.takeOver()
                ? RequestEncoder.encode("PSYNC", id, offset, "FAILOVER") : RequestEncoder.encode("PSYNC", id, offset));
    }

    private Step afterPsync(String line) {
        String[] words = line.split(" ", -1);
        return switch (words[0]) {
            case "+FULLRESYNC" -> fullSync(words, line);
            case "+CONTINUE" -> goOn(words, line);
            case "-NOMASTERLINK", "-LOADING", "-MASTERDOWN" -> new Step.Retry(
                    "Master is currently unable to PSYNC but should be in the future: " + line);
            default -> new Step.Refuse(line.startsWith("-ERR")
                    ? "Master does not support PSYNC or is in error state (reply: " + line + ")"
                    : "Unexpected reply to PSYNC from master: " + line);
        };
    }

    private static Step fullSync(String[] words, String line) {
        if (words.length == 3 && isId(words[1]) && words[2].matches("[0-9]{1,18}")) {
            return new Step.FullSync(words[1], Long.parseLong(words[2]));
        }
        return new Step.Refuse("Master replied with wrong +FULLRESYNC syntax: " + line);
    }

    private Step goOn(String[] words, String line) {
        boolean named = words.length > 1 && !words[1].isEmpty();
        if (wish.id() == null || words.length > 2 || named && !isId(words[1])) {
            return new Step.Refuse("Unexpected reply to PSYNC from master: " + line);
        }
        return new Step.Continue(named && !words[1].equals(wish.id()) ? words[1] : null);
    }

    private static boolean isId(String word) {
        return word.length() == ID_LENGTH && word.chars().allMatch(c -> c >= '0' && c <= '9' || c >= 'a' && c <= 'z');
    }
}
