package io.granary.modules.search;

import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.RM;
import static io.granary.slots.command.KeyFlag.RO;

import io.granary.modules.search.index.KeyReader;
import io.granary.modules.search.schema.Definition;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Commands of the first search module that redis-py still sends. They run in the slot of their keys, and need only the definition. */
public final class DocumentCommands {
    private final Function<String, @Nullable Definition> ofCluster;

    /**
     * Creates the commands of a node.
     *
     * @param ofCluster finds an index over all slots by its name or an alias
     */
    public DocumentCommands(Function<String, @Nullable Definition> ofCluster) {
        this.ofCluster = ofCluster;
    }

    public <C extends SlotCall> List<Command<C>> table() {
        return Command.family(
            Group.SEARCH,
            Command.<C>of("FT.MGET", "index:string key [key ...]", this::get)
                .doc("1.0.0", "O(N) where N is the number of fields.", "Returns the fields of hashes that have a prefix of an index.")
                .flags(READONLY)
                .keys(RO, ACCESS),
            Command.<C>of("FT.DEL", "index:string key [DD]", this::delete)
                .doc("1.0.0", "O(N) where N is the number of fields.", "Deletes the key of a document, also without DD.")
                .flags(WRITE)
                .keys(RM, DELETE));
    }

    private Definition requireIndex(SlotCall call) {
        boolean isInCluster = call.keyspace().numbers().areDistributed(call.database());
        Definition found = isInCluster ? ofCluster.apply(SearchText.of(call.request(), 1)) : null;
        if (found == null) {
            return SearchAccess.find(call, IndexCommands.UNKNOWN_TO_DROP).definition();
        }
        SearchRights.requireRead(call, found);
        return found;
    }

    private void get(SlotCall call) {
        Definition definition = requireIndex(call);
        call.reply().array(call.argc() - 2L);
        for (int i = 2; i < call.argc(); i++) {
            String key = SearchText.of(call.request(), i);
            KeyReader reader = KeyReader.ofHashes(call.store());
            if (!definition.json() && definition.prefixes().stream().anyMatch(key::startsWith) && call.lookupRead(i) != SlotStore.NONE
                    && reader.open(key, call.nowMs())) {
                long mark = call.reply().buffer().mark();
                call.reply().arrayBefore(mark, 2L * reader.reply(call.reply(), definition::hides));
            } else {
                call.reply().nullBulk();
            }
        }
    }

    private void delete(SlotCall call) {
        if (call.argc() > 4 || (call.argc() == 4 && !call.is(3, "DD"))) {
            throw Errors.SYNTAX;
        }
        // a node that follows Redis may lack the index
        if (!call.settings().streamed()) {
            requireIndex(call);
        }
        long record = call.live(call.store(), 2);
        if (record != SlotStore.NONE) {
            call.store().remove(record, call.hash(2));
            call.changed(2, "del");
            if (call.recording()) {
                call.rewrite(2).arg("DEL").arg(call.request(), 2);
            }
        } else {
            call.absent(2);
        }
        call.reply().integer(record == SlotStore.NONE ? 0 : 1);
    }
}
