package io.granary.slots.stream;

import io.granary.slots.command.Effects;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import java.lang.foreign.MemorySegment;

/**
 * Writes the requests that add {@link StreamSection}s to a stream on a replica. The sections have already been added to the
 * stream of this node.
 */
final class SectionEffects {

    private final Effects effects;
    private final SlotStore store;
    private final long record;
    private final StreamValue stream;

    /** The group and the consumer to which the next sections belong. */
    private byte[] group = {};

    private byte[] consumer = {};

    private byte[] producer = {};

    SectionEffects(Effects effects, SlotStore store, long record) {
        this.effects = effects;
        this.store = store;
        this.record = record;
        this.stream = new StreamValue(store, record, store.newTrees());
    }

    void repeat(MemorySegment bytes, long listpack) {
        long at = Listpack.first(listpack);
        while (!Listpack.isEnd(bytes, at)) {
            StreamSection section = StreamSection.of(Listpack.integer(bytes, at));
            long content = Listpack.next(bytes, at);
            switch (section) {
                case NODE -> node(bytes, content);
                case FACTS -> facts();
                case GROUP -> group(bytes, content);
                case CONSUMER -> consumer(bytes, content);
                case OWNED -> owned(bytes, content);
                case IN_GROUP -> group = name(bytes, content);
                case IN_CONSUMER -> consumer = name(bytes, content);
                case IDEMPOTENCE -> idempotence(bytes, content);
                case PRODUCER, IN_PRODUCER -> producer = name(bytes, content);
                case IDEMPOTENT_ID -> idempotentId(bytes, content);
                case PENDING, CONSUMERS -> { }
            }
            at = Listpack.skip(bytes, content, section.elements);
        }
    }

    private Effects request(String command, int argc) {
        return effects.request(store, record, argc, command);
    }

    /** Writes a request for each entry of a node. The node is already in the tree. */
    private void node(MemorySegment bytes, long content) {
        StreamId master = new StreamId(Listpack.integer(bytes, content), Listpack.integer(bytes, Listpack.next(bytes, content)));
        long node = Listpack.stringOffset(bytes, Listpack.skip(bytes, content, 2));
        long entries = Listpack.integer(bytes, Listpack.first(node));
        EntryCursor entry = stream.entries(master, StreamId.MAX, false);
        for (long i = 0; i < entries && entry.next(); i++) {
            request("XADD", 3 + 2 * entry.fields()).arg(entry.id().toString());
            entry.forEach(effects::argCopy);
        }
    }

    private void facts() {
        if (stream.length() == 0) {
            // Without any entry, this request creates the key.
            StreamId id = stream.lastId().equals(StreamId.MIN) ? new StreamId(0, 1) : stream.lastId();
            request("XADD", 7).arg("MAXLEN").arg(0).arg(id.toString()).arg("x").arg("y");
        }
        request("XSETID", 7).arg(stream.lastId().toString()).arg("ENTRIESADDED").arg(stream.entriesAdded())
                .arg("MAXDELETEDID").arg(stream.maxDeletedId().toString());
    }

    // -- groups

    private static byte[] name(MemorySegment bytes, long content) {
        return new PackedElement().read(bytes, content).toArray();
    }

    private Effects name(Effects request, byte[] name) {
        return request.argCopy(MemorySegment.ofArray(name), 0, name.length);
    }

    private ConsumerGroup group() {
        ConsumerGroup found = stream.consumerGroups().find(Layouts.nativeCopy(group), 0, group.length);
        if (found == null) {
            throw new IllegalStateException("a group that was not added");
        }
        return found;
    }

    private void group(MemorySegment bytes, long content) {
        group = name(bytes, content);
        ConsumerGroup added = group();
        name(effects.request(store.database(), 7).arg("XGROUP").arg("CREATE")
                .argCopy(store.memory(), store.keyOffset(record), store.keyLength(record)), group)
                .arg(added.lastId().toString()).arg("ENTRIESREAD").arg(added.entriesRead());
    }

    private void consumer(MemorySegment bytes, long content) {
        consumer = name(bytes, content);
        long seenMs = Listpack.integer(bytes, Listpack.next(bytes, content));
        if (consumer.length == 0 && seenMs == 0) {
            // This is the list of released entries. The claim of its first entry creates it, as after XNACK.
            return;
        }
        name(name(effects.request(store.database(), 5).arg("XGROUP").arg("CREATECONSUMER")
                .argCopy(store.memory(), store.keyOffset(record), store.keyLength(record)), group), consumer);
    }

    private void idempotence(MemorySegment bytes, long content) {
        request("XCFGSET", 6).arg("IDMP-DURATION").arg(Listpack.integer(bytes, content))
                .arg("IDMP-MAXSIZE").arg(Listpack.integer(bytes, Listpack.next(bytes, content)));
    }

    private void idempotentId(MemorySegment bytes, long content) {
        long ms = Listpack.next(bytes, content);
        StreamId id = new StreamId(Listpack.integer(bytes, ms), Listpack.integer(bytes, Listpack.next(bytes, ms)));
        name(name(request("XIDMPRECORD", 5), producer), name(bytes, content)).arg(id.toString());
    }

    /** Makes an entry pending. The request for a deleted entry lacks JUSTID: see {@link Claim#missing}. */
    private void owned(MemorySegment bytes, long content) {
        long ms = Listpack.integer(bytes, content);
        long sequence = Listpack.integer(bytes, Listpack.next(bytes, content));
        ConsumerGroup of = group();
        PendingEntries pending = of.pending();
        if (pending.find(of.number(), ms, sequence)) {
            boolean exists = stream.entries().find(ms, sequence);
            name(name(request("XCLAIM", exists ? 14 : 13), group), consumer).arg(0).arg(pending.id().toString())
                    .arg("TIME").arg(pending.deliveredMs()).arg("RETRYCOUNT").arg(pending.deliveries())
                    .arg("FORCE").arg("LASTID").arg(of.lastId().toString());
            if (exists) {
                effects.arg("JUSTID");
            }
        }
    }
}
