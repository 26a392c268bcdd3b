package io.granary.node.features.sentinel;

import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Glob;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The channels and patterns of one client of the Sentinel. */
final class Subscriptions {

    /** A Sentinel has about forty channels, with short names. */
    private static final int NAMES_MAX = 64;
    private static final int NAME_BYTES_MAX = 64;

    private final Set<String> channels = new LinkedHashSet<>();
    private final Set<String> patterns = new LinkedHashSet<>();

    int count() {
        return channels.size() + patterns.size();
    }

    /** Runs SUBSCRIBE or PSUBSCRIBE. */
    void add(String command, Request request, ReplyWriter reply) {
        List<String> names = Arguments.texts(request, 1);
        Set<String> after = new LinkedHashSet<>(of(command));
        after.addAll(names);
        if (after.size() > NAMES_MAX || names.stream().anyMatch(name -> name.length() > NAME_BYTES_MAX)) {
            throw Errors.err("a client of the Sentinel may have " + NAMES_MAX + " channels and patterns each, of " + NAME_BYTES_MAX
                    + " bytes");
        }
        for (String name : names) {
            of(command).add(name);
            confirm(command, name, reply);
        }
    }

    /** Runs UNSUBSCRIBE or PUNSUBSCRIBE. */
    void remove(String command, Request request, ReplyWriter reply) {
        List<String> names = request.count() > 1 ? Arguments.texts(request, 1) : List.copyOf(of(command));
        if (names.isEmpty()) {
            confirm(command, null, reply);
        }
        for (String name : names) {
            of(command).remove(name);
            confirm(command, name, reply);
        }
    }

    private Set<String> of(String command) {
        return command.startsWith("p") ? patterns : channels;
    }

    private void confirm(String command, @Nullable String name, ReplyWriter reply) {
        reply.push(3);
        reply.bulk(command);
        if (name == null) {
            reply.nullBulk();
        } else {
            reply.bulk(name);
        }
        reply.integer(count());
    }

    /** Writes the messages that tell the client of an event. */
    void publish(Announcements.Event event, ReplyWriter reply) {
        if (event.welcomesSentinel() && isLettuce()) {
            return;
        }
        if (channels.contains(event.channel())) {
            push(reply, "message", event.channel(), event.message());
        }
        patterns.stream().filter(pattern -> Glob.of(pattern, false).matches(event.channel()))
                .forEach(pattern -> push(reply, "pmessage", pattern, event.channel(), event.message()));
    }

    /**
     * After an event that welcomes a Sentinel, Lettuce connects to those of its Sentinels that it has never reached. If none of them
     * answers, it ends all its subscriptions, and misses each later failover ({@code SentinelTopologyRefresh}). A node that was removed or
     * has not joined is enough for that. node-redis needs these events.
     *
     * <p>Lettuce 7.7 subscribes to {@code *}. Version 7.9 names its channels, among them one on which no Sentinel publishes.
     */
    private boolean isLettuce() {
        return patterns.contains("*") || channels.contains("failover-end");
    }

    private static void push(ReplyWriter reply, String... words) {
        reply.push(words.length);
        List.of(words).forEach(reply::bulk);
    }
}
