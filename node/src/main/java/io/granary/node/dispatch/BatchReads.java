package io.granary.node.dispatch;

import io.granary.node.changes.UnitLog;
import io.granary.node.client.ReplyBatch;
import io.granary.node.client.ReplyGate;
import io.granary.node.condition.NodeCondition;
import io.granary.node.routing.Router;
import io.granary.slots.command.CommandFlag;

/** Notes what the requests of one event loop's batch have read, so that their replies wait as {@link ConfirmedReads} requires. */
final class BatchReads {

    /** The flags of commands that may read data of any slot if they have no keys. */
    private static final long READS = CommandFlag.READONLY.bit() | CommandFlag.WRITE.bit() | CommandFlag.RUNS_SCRIPT.bit();
    /** The flags of commands that may read other slots than that of their keys. */
    private static final long ANY_SLOT = CommandFlag.RUNS_SCRIPT.bit() | CommandFlag.TOUCHES_ARBITRARY_KEYS.bit();

    private final ConfirmedReads reads;
    private final UnitLog log;
    private final ReplyGate gate;
    private final NodeCondition condition;
    private final OwnKeys keys;
    private final RequestBatch batch;
    private final ReplyBatch answers;
    /** The number of requests in the batch whose reads are noted. */
    private int noted;

    BatchReads(DispatchServices services, RequestBatch batch, ReplyBatch answers) {
        this.reads = services.reads();
        this.log = services.log();
        this.gate = services.gate();
        this.condition = services.condition();
        this.keys = new OwnKeys(services.keyspace());
        this.batch = batch;
        this.answers = answers;
    }

    /** Called when the batch has new requests. */
    void begin() {
        noted = 0;
    }

    /** Lets the replies to the first requests of the batch wait for the changes that they show. Their locks are released. */
    void noteFirst(int count) {
        if (!answers.readsWait() && !reads.applies(answers.hasWrites())) {
            // the settings may change before the replies are sent
            answers.hadEffect();
        } else {
            for (int i = noted; i < count; i++) {
                Unit unit = batch.unit(i);
                if (!unit.isSkipped()) {
                    note(unit);
                }
            }
        }
        noted = count;
    }

    private void note(Unit unit) {
        if (!unit.isRepeatable()) {
            answers.hadEffect();
        }
        int slot = unit.slot();
        if (slot < 0 && (unit.flags() & READS) == 0 && !unit.isTransaction()) {
            return;
        }
        // The watched keys of a transaction may lie in any slot.
        boolean anySlot = slot < 0 || unit.isTransaction() || (unit.flags() & ANY_SLOT) != 0;
        long end = reads.endOf(anySlot ? Router.NO_KEYS : slot);
        if (!anySlot && end > answers.loggedTo() && !gate.isSafe(end) && log.active() && keys.find(unit) && keys.found().count() > 0) {
            end = log.endOf(slot, keys.found());
        }
        answers.read(end);
        if ((unit.flags() & CommandTraits.WRITES) != 0 && condition.linearizable()) {
            answers.logged(end);
        }
        if ((unit.has(CommandFlag.READONLY) || unit.isTransaction()) && reads.areLinearizable()) {
            reads.confirm(answers, answers.term(), end);
        }
    }
}
