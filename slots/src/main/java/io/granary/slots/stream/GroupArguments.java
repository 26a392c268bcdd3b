package io.granary.slots.stream;

import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import org.jspecify.annotations.Nullable;

/** Looks up the group and the consumer that arguments name. If they do not exist, it throws the errors of Redis. */
final class GroupArguments {

    private GroupArguments() {}

    /** The group of a stream, or null if the group or the stream does not exist. */
    static @Nullable ConsumerGroup find(SlotCall call, @Nullable StreamValue stream, int groupArg) {
        Request request = call.request();
        return stream == null ? null
                : stream.consumerGroups().find(request.bytes(), request.offset(groupArg), request.length(groupArg));
    }

    /**
     * The stream of a key for a command that only reads it. If the stream does not exist, neither does the group, so the error
     * is the same.
     */
    static StreamValue stream(SlotCall call, int keyArg, int groupArg, String where) {
        StreamValue stream = StreamValue.toRead(call, keyArg);
        if (stream == null) {
            throw noKeyOrGroup(call.request(), keyArg, groupArg, where);
        }
        return stream;
    }

    /**
     * The group of a stream. Throws an error if it does not exist.
     *
     * @param where the end of the error text
     */
    static ConsumerGroup group(SlotCall call, StreamValue stream, int keyArg, int groupArg, String where) {
        ConsumerGroup group = find(call, stream, groupArg);
        if (group == null) {
            throw noKeyOrGroup(call.request(), keyArg, groupArg, where);
        }
        return group;
    }

    static CommandException noKeyOrGroup(Request request, int keyArg, int groupArg, String where) {
        return new CommandException("NOGROUP No such key '" + Errors.text(request, keyArg) + "' or consumer group '"
                + Errors.text(request, groupArg) + "'" + where);
    }

    /** The group of an existing stream, for XGROUP and XINFO. Throws an error if the group does not exist. */
    static ConsumerGroup require(SlotCall call, StreamValue stream, int keyArg, int groupArg) {
        ConsumerGroup group = find(call, stream, groupArg);
        if (group == null) {
            throw new CommandException("NOGROUP No such consumer group '" + Errors.text(call.request(), groupArg) + "' for key name '"
                    + Errors.text(call.request(), keyArg) + "'");
        }
        return group;
    }

    static @Nullable Consumer consumer(SlotCall call, ConsumerGroup group, int consumerArg) {
        Request request = call.request();
        return group.consumer(request.bytes(), request.offset(consumerArg), request.length(consumerArg));
    }

    static Consumer createConsumer(SlotCall call, ConsumerGroup group, int keyArg, int consumerArg) {
        Request request = call.request();
        Consumer created = group.createConsumer(
                request.bytes(), request.offset(consumerArg), request.length(consumerArg), call.nowMs());
        call.changedUnwatched(keyArg, "xgroup-createconsumer");
        return created;
    }
}
