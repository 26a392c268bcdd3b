package io.granary.slots.stream;

import io.granary.slots.command.Effects;
import io.granary.slots.command.SlotCall;
import java.lang.foreign.MemorySegment;

/** Writes the requests that replicate the effects of a command on a consumer group. Source: streamPropagateXCLAIM in t_stream.c. */
record GroupEffects(SlotCall call, int keyArg, int groupArg) {

    private static final int CLAIM_ARGUMENTS = 14;

    /**
     * Replicates that an entry is now pending for the consumer that an argument names.
     *
     * @param lastId the present last ID of the group
     */
    void claimed(PendingEntries entry, int consumerArg, StreamId lastId) {
        if (call.recording()) {
            claim(claim().arg(call.request(), consumerArg), entry, lastId);
        }
    }

    /**
     * Replicates that a deleted entry is no longer pending for a consumer. The request makes the replica find out itself that
     * the entry is deleted.
     */
    void dropped(PendingEntries entry, ConsumerGroup group) {
        if (call.recording()) {
            NumberedNames.Name name = group.consumer(entry.consumer()).name();
            claim(claim().argCopy(name.memory(), name.offset(), name.length()), entry, group.lastId());
        }
    }

    /** Replicates that XNACK has released an entry. */
    void released(PendingEntries entry, StreamId lastId) {
        if (call.recording()) {
            claim(claim().arg(""), entry, lastId);
        }
    }

    private Effects request(int argc) {
        return call.rewrite(argc).slot(call.store().slot());
    }

    private Effects claim() {
        return request(CLAIM_ARGUMENTS).arg("XCLAIM").arg(call.request(), keyArg).arg(call.request(), groupArg);
    }

    private void claim(Effects begun, PendingEntries entry, StreamId lastId) {
        id(begun.arg(0), entry.ms(), entry.sequence()).arg("TIME").arg(entry.deliveredMs())
                .arg("RETRYCOUNT").arg(entry.deliveries()).arg("FORCE").arg("JUSTID").arg("LASTID");
        id(begun, lastId.ms(), lastId.sequence());
    }

    /** Replicates the new position of the group. */
    void read(StreamId lastId, long entriesRead) {
        if (call.recording()) {
            Effects effects = request(7).arg("XGROUP").arg("SETID")
                    .arg(call.request(), keyArg).arg(call.request(), groupArg);
            id(effects, lastId.ms(), lastId.sequence()).arg("ENTRIESREAD").arg(entriesRead);
        }
    }

    /** Replicates a new consumer without pending entries. */
    void consumerCreated(int consumerArg) {
        if (call.recording()) {
            request(5).arg("XGROUP").arg("CREATECONSUMER").arg(call.request(), keyArg).arg(call.request(), groupArg)
                    .arg(call.request(), consumerArg);
        }
    }

    private Effects id(Effects effects, long ms, long sequence) {
        MemorySegment text = call.scratch(StreamId.TEXT_BYTES_MAX);
        return effects.argCopy(text, 0, StreamId.write(ms, sequence, text));
    }

    /**
     * Replicates which groups no longer refer to an entry. Memory has run out before the entry was deleted, too, or before all groups
     * have forgotten it.
     */
    static void repeatForgotten(SlotCall call, StreamValue stream, StreamId id) {
        if (!call.recording()) {
            return;
        }
        ConsumerGroups groups = stream.consumerGroups();
        for (ConsumerGroup group : groups.all()) {
            if (!groups.pending().find(group.number(), id.ms(), id.sequence())) {
                NumberedNames.Name name = group.name();
                call.precede(4).arg("XACK").arg(call.request(), 1).argCopy(name.memory(), name.offset(), name.length())
                        .arg(id.toString());
            }
        }
    }
}
