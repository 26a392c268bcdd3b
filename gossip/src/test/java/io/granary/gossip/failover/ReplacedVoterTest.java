package io.granary.gossip.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.Fixtures;
import io.granary.gossip.Input;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.machine.Neighbourhood;
import io.granary.gossip.machine.Neighbourhood.Machine;
import io.granary.slots.SlotSet;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A voter confirms a question, and is replaced by a replica that knows nothing of it. Then one of the replica's voters confirms, too. The
 * node that has asked hears of no election, and must not take these two answers for those of a majority.
 */
@Tag("system")
final class ReplacedVoterTest {

    private static final String JOB = "ab".repeat(20);
    /** The first primary owns it. */
    private static final int SLOT = 10;
    /** After this time, all nodes know the current epoch. */
    private static final long CALM_MS = 2000;
    /** With this node timeout, no node gives up a link during the cuts. */
    private static final long LONG_TIMEOUT_MS = 4000;

    private final Neighbourhood hood = new Neighbourhood();
    private Machine source;
    private Machine target;
    private Machine early;
    private Machine successor;
    private Machine late;

    @Test
    void aSourceGrantsNothing() {
        form(5);
        OperatorRequest.GrantSlots grant = prepare();
        replaceAVoterDuring(source, () -> source.ask(grant));
        assertThat(source.answer).isNull();

        hood.heal();
        // the source repeats its question after as much time as it has already waited
        hood.pass(300);
        assertThat(source.answer.text()).isEqualTo("OK");
    }

    @Test
    void aTargetIsNotSure() {
        form(5);
        assertThatClaimWaitsForAMajority();
    }

    /** The target has no vote, so it takes no part in the election. */
    @Test
    void aTargetWithoutSlotsIsNotSureAmongThreeVoters() {
        form(3);
        target = member();
        assertThatClaimWaitsForAMajority();
    }

    @Test
    void aSlotThatHasMovedKeyByKeyKeepsItsKeysIfTheSourceTakesItBack() {
        form(5);
        assertThat(target.ask(new OperatorRequest.SetSlotImporting(SLOT, source.id().hex()))).isEqualTo("OK");
        assertThat(source.ask(new OperatorRequest.SetSlotMigrating(SLOT, target.id().hex()))).isEqualTo("OK");
        replaceAVoterDuring(target, () -> {
            target.ask(new OperatorRequest.SetSlotNode(SLOT, target.id().hex(), false));
            hood.pass(100);
        });
        source.ask(new OperatorRequest.BumpEpoch());
        hood.heal();
        hood.pass(3000);
        assertThat(target.view.owner(SLOT).id()).isEqualTo(source.id());
        assertThat(target.dropped).isEmpty();
    }

    private void assertThatClaimWaitsForAMajority() {
        OperatorRequest.GrantSlots grant = prepare();
        assertThat(source.ask(grant)).isEqualTo("OK");
        hood.pass(CALM_MS);
        replaceAVoterDuring(target, () -> target.ask(
                new OperatorRequest.ClaimSlots(JOB, grant.slots(), source.id(), source.view.myself().configEpoch(), grant.epoch())));
        assertThat(successor.view.owner(SLOT).id()).isEqualTo(source.id());
        assertThat(target.answer).isNull();

        hood.heal();
        hood.pass(3000);
        assertThat(target.answer.text()).isEqualTo("OK");
    }

    private void form(int voters) {
        List<Machine> primaries = hood.cluster(voters);
        source = primaries.get(0);
        early = primaries.get(1);
        late = primaries.get(2);
        target = primaries.getLast();
        successor = member();
        assertThat(successor.ask(new OperatorRequest.Replicate(early.id().hex(), false))).isEqualTo("OK");
        successor.give(new Input.Replicated(new ReplicationStatus(100, 0, true, true)));
        hood.pass(1000);
    }

    private Machine member() {
        Machine member = hood.machine();
        hood.meet(member, source);
        hood.pass(3000);
        return member;
    }

    private OperatorRequest.GrantSlots prepare() {
        long epoch = Long.parseLong(target.ask(new OperatorRequest.PrepareClaim(JOB, SlotSet.of(SLOT), source.id())));
        hood.pass(CALM_MS);
        return new OperatorRequest.GrantSlots(JOB, SlotSet.of(SLOT), target.id(), epoch);
    }

    private void replaceAVoterDuring(Machine asking, Runnable question) {
        hood.machines.forEach(each -> each.give(new Input.Reconfigured(Fixtures.withNodeTimeoutMs(each.settings, LONG_TIMEOUT_MS))));
        Machine[] others = hood.machines.stream().filter(each -> each != asking && each != early && each != late).toArray(Machine[]::new);
        hood.isolate(asking, early);
        question.run();

        hood.separate(asking, early);
        assertThat(successor.ask(new OperatorRequest.Failover(OperatorRequest.FailoverKind.FORCE))).isEqualTo("OK");
        hood.pass(300);
        assertThat(successor.view.myself().isPrimary()).as("%s", successor.log).isTrue();

        hood.separate(early, others);
        hood.isolate(asking);
        hood.pass(200);
        assertThat(early.view.myself().primary()).isEqualTo(successor.id());

        hood.isolate(asking, late);
        hood.pass(100);
    }
}
