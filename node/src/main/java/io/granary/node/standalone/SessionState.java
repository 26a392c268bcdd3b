package io.granary.node.standalone;

import io.granary.node.acl.User;
import io.granary.node.client.ClientProfile;
import io.granary.node.client.ClientSession;
import io.granary.node.client.ReplyMode;
import io.granary.node.dispatch.DispatchServices;
import io.granary.resp.Request;
import io.granary.resp.RequestEncoder;
import io.granary.slots.command.Effects;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/**
 * What a node has to know to continue a client's session of the standalone server. Its text has the form of CLIENT LIST,
 * {@code db=3 user=app resp=3}, because names of users and clients have no spaces. The client's requests come behind it: first those that
 * were answered, but have to run again, for scripts, subscriptions and an open transaction; then the one in which the client was blocked;
 * then those that have not run.
 */
final class SessionState {

    /** A longer text is not sent: such a client has to connect again. */
    private static final int TEXT_BYTES_MAX = 16 * 1024;
    private static final int QUEUE_BYTES_MAX = 1024 * 1024;

    private final Map<String, String> fields;

    private SessionState(Map<String, String> fields) {
        this.fields = fields;
    }

    /** Whether a session can continue at another node. Other sessions end, as if the server had restarted. */
    static boolean canMove(ClientSession session) {
        return !session.monitor() && session.tracking() == null && session.transaction().bytes() <= QUEUE_BYTES_MAX
                && !session.transaction().queue().isSpilled();
    }

    /**
     * The state of a session that has answered all its requests. Writes the requests for the next node to {@code requests}.
     *
     * @param needed see {@link #neededScripts}
     * @param brought see {@link #broughtScripts}
     */
    static SessionState of(ClientSession session, DispatchServices services, ByteBuf requests, String needed, List<String> brought) {
        ClientProfile profile = session.profile();
        Map<String, String> fields = new LinkedHashMap<>();
        if (session.subscriptions() != null) {
            session.subscriptions().requests().forEach(requests::writeBytes);
        }
        if (session.transaction().open()) {
            RequestEncoder.encode(requests, "MULTI");
            session.transaction().queue().forEach(services.table(), new Request(), (_, request) -> {
                byte[][] arguments = new byte[request.count()][];
                Arrays.setAll(arguments, request::toBytes);
                RequestEncoder.encode(requests, arguments);
            });
        }
        fields.put("needs", needed);
        fields.put("brings", String.join(",", brought));
        fields.put("subscribed", flag(session.subscribed()));
        fields.put("answered", Integer.toString(requests.readableBytes()));
        fields.put("blocked", Integer.toString(session.relocation().withdrawnBytes()));
        fields.put("waited", Long.toString(session.waitedMs()));
        session.relocation().copyRequests(requests);
        fields.put("id", Long.toString(session.id()));
        fields.put("db", Integer.toString(session.database() - StandaloneDatabases.firstOfServer(session.standaloneServer())));
        fields.put("user", session.user().name());
        fields.put("auth", flag(session.authenticated()));
        fields.put("resp", session.resp3() ? "3" : "2");
        fields.put("name", profile.name());
        fields.put("lib-name", profile.libraryName());
        fields.put("lib-ver", profile.libraryVersion());
        fields.put("no-evict", flag(profile.noEvict()));
        fields.put("no-touch", flag(session.noTouch()));
        fields.put("no-key-eviction", flag(session.noKeyEviction()));
        fields.put("silent", flag(session.replyMode() == ReplyMode.OFF));
        fields.put("skips", flag(session.replyMode() == ReplyMode.SKIP_NEXT));
        fields.put("wrote", flag(profile.lastWriteOffset() > 0));
        // No node has seen what happened to watched keys between two nodes. So EXEC returns nil, and the client tries again.
        fields.put("spoiled", flag(session.transaction().spoiled() || session.transaction().watchedCount() > 0));
        fields.put("broken", flag(session.transaction().broken()));
        return new SessionState(fields);
    }

    private static String flag(boolean on) {
        return on ? "1" : "0";
    }

    static SessionState parse(String text) {
        Map<String, String> fields = new LinkedHashMap<>();
        for (String field : text.split(" ")) {
            int equals = field.indexOf('=');
            if (equals > 0) {
                fields.put(field.substring(0, equals), field.substring(equals + 1));
            }
        }
        return new SessionState(fields);
    }

    /** The text; empty if it would be too long. */
    String text() {
        StringJoiner text = new StringJoiner(" ");
        fields.forEach((name, value) -> text.add(name + "=" + value));
        return text.length() > TEXT_BYTES_MAX ? "" : text.toString();
    }

    /** The client's number, by which CLIENT KILL and CLIENT UNBLOCK find it; 0 if it is unknown. */
    long id() {
        return number("id");
    }

    /** Whether the client is a subscriber, which misses messages while no node serves it. */
    boolean subscribed() {
        return is("subscribed");
    }

    /** The digest of the scripts of the former owner; empty if it has none, or is of a release that sends no digest. */
    String neededScripts() {
        return fields.getOrDefault("needs", "");
    }

    /** The digests of the sets of scripts that the client's requests load. */
    List<String> broughtScripts() {
        String digests = fields.getOrDefault("brings", "");
        return digests.isEmpty() ? List.of() : List.of(digests.split(","));
    }

    /** The length of the requests that were answered before. */
    int answeredBytes() {
        return (int) number("answered");
    }

    private long number(String field) {
        String value = fields.getOrDefault(field, "0");
        return value.matches("[0-9]{1,18}") ? Long.parseLong(value) : 0;
    }

    private boolean is(String field) {
        return number(field) == 1;
    }

    /** Gives a new session this state. Returns false if its user does not exist here. */
    boolean applyTo(ClientSession session, DispatchServices services) {
        User user = session.registry().users().find(fields.getOrDefault("user", ""));
        int database = (int) number("db");
        if (user == null || (is("auth") && !user.rules().enabled()) || database >= StandaloneDatabases.COUNT) {
            return false;
        }
        ClientProfile profile = session.profile();
        session.login(user, is("auth"));
        session.database(StandaloneDatabases.firstOfServer(session.standaloneServer()) + database);
        session.resp3(number("resp") == 3);
        profile.name(fields.getOrDefault("name", ""));
        profile.libraryName(fields.getOrDefault("lib-name", ""));
        profile.libraryVersion(fields.getOrDefault("lib-ver", ""));
        profile.noEvict(is("no-evict"));
        session.noTouch(is("no-touch"));
        session.noKeyEviction(is("no-key-eviction"));
        if (is("wrote")) {
            // this node has the client's writes, somewhere before the end of its log
            profile.lastWriteOffset(services.log().endOf(Effects.NO_SLOT));
        }
        return true;
    }

    /** Completes the state when the requests that were answered before have run again. */
    void complete(ClientSession session) {
        session.continueRequest(number("waited"));
        if (is("spoiled")) {
            session.transaction().spoil();
        }
        if (is("broken")) {
            session.transaction().breakOff();
        }
        if (is("silent")) {
            session.replyMode(ReplyMode.OFF);
        } else if (is("skips")) {
            session.replyMode(ReplyMode.SKIP_NEXT);
        }
    }
}
