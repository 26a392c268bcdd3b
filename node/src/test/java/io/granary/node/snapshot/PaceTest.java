package io.granary.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PaceTest {

    private static final long TURNS = 200;

    private long nowNanos = 1;
    private long served;
    private long restedNanos;
    private long waitMicros = 3000;
    private final Clock clock = new Clock() {
        @Override
        public long unixMs() {
            return 0;
        }

        @Override
        public long nanos() {
            return nowNanos;
        }
    };
    private final Demand demand = new Demand() {
        @Override
        public long commands() {
            return served;
        }

        @Override
        public long waitNanos() {
            return TimeUnit.MICROSECONDS.toNanos(waitMicros);
        }
    };
    private final Pace pace = new Pace(clock, demand, this::sleep, Pace.Purpose.SNAPSHOT);

    private void sleep(long nanos) {
        restedNanos += nanos;
        nowNanos += nanos;
    }

    private int turn(long micros) {
        nowNanos += TimeUnit.MICROSECONDS.toNanos(micros);
        return pace.rest();
    }

    @Test
    void aNodeWithoutRequestsDoesNotRest() {
        assertThat(turn(100)).isEqualTo(Pace.Purpose.SNAPSHOT.turnBytesMax);
        assertThat(restedNanos).isZero();
    }

    @Test
    void onABusyNodeItRestsAsLongAsItWorks() {
        for (int i = 0; i < TURNS; i++) {
            served += 10;
            turn(100);
        }
        assertThat(restedNanos).isEqualTo(TimeUnit.MICROSECONDS.toNanos(100 * TURNS));
    }

    @Test
    void onAQuietNodeItRestsOnlyTwiceInAMillisecond() {
        for (int i = 0; i < TURNS; i++) {
            served += i % 5 == 0 ? 1 : 0;
            turn(50);
        }
        assertThat(restedNanos).isEqualTo(TimeUnit.MICROSECONDS.toNanos(50 * TURNS / 10));
    }

    /** Runs a slot move for one second, in which clients run this number of commands. Returns how long the move has paused. */
    private long second(Pace move, int commands) {
        long restedBefore = restedNanos;
        long end = nowNanos + TimeUnit.SECONDS.toNanos(1);
        long begun = nowNanos;
        long servedBefore = served;
        while (nowNanos < end) {
            nowNanos += TimeUnit.MICROSECONDS.toNanos(200);
            move.turned();
            nowNanos += TimeUnit.MICROSECONDS.toNanos(100);
            served = servedBefore + 1 + (nowNanos - begun) * commands / TimeUnit.SECONDS.toNanos(1);
            move.rest();
        }
        return restedNanos - restedBefore;
    }

    @Test
    void aMoveRestsOnlyWhileClientsWaitLong() {
        Pace move = new Pace(clock, demand, this::sleep, Pace.Purpose.MOVE);
        waitMicros = 300;
        assertThat(second(move, 100_000)).isZero();
        waitMicros = 3000;
        second(move, 300);
        assertThat(second(move, 300)).isBetween(TimeUnit.MILLISECONDS.toNanos(800), TimeUnit.MILLISECONDS.toNanos(900));
        waitMicros = 300;
        second(move, 3000);
        assertThat(second(move, 3000)).isZero();
    }

    @Test
    void aMoveDoesNotRestForAToolThatPolls() {
        assertThat(second(new Pace(clock, demand, this::sleep, Pace.Purpose.MOVE), 100)).isZero();
    }

    @Test
    void whatAMoveWaitsForAfterATurnIsNoReasonToRest() {
        Pace move = new Pace(clock, demand, this::sleep, Pace.Purpose.MOVE);
        served += 1000;
        nowNanos += TimeUnit.MICROSECONDS.toNanos(50);
        move.turned();
        nowNanos += TimeUnit.MILLISECONDS.toNanos(50);
        move.rest();
        assertThat(restedNanos).isEqualTo(TimeUnit.MICROSECONDS.toNanos(50));
    }

    @Test
    void aMoveRestsForWhatItsWorkCostsAndNotForHowLongItWasHeldUp() {
        Pace move = new Pace(clock, demand, this::sleep, Pace.Purpose.MOVE);
        for (int i = 0; i < TURNS; i++) {
            served += 100;
            nowNanos += TimeUnit.MICROSECONDS.toNanos(i % 8 == 0 ? 1000 : 4000);
            move.turned();
            move.rest();
        }
        long restedBefore = restedNanos;
        served++;
        nowNanos += TimeUnit.MICROSECONDS.toNanos(1000);
        move.turned();
        move.rest();
        long quick = restedNanos - restedBefore;
        served++;
        nowNanos += TimeUnit.MICROSECONDS.toNanos(4000);
        move.turned();
        move.rest();
        assertThat(restedNanos - restedBefore - quick).isLessThan(2 * quick);
    }

    @Test
    void aTurnThatHadToWaitIsNoReasonToRestForLong() {
        served++;
        turn(50_000);
        assertThat(restedNanos).isLessThan(TimeUnit.MILLISECONDS.toNanos(1));
    }

    @Test
    void whenTheLastCommandIsLongAgoItRestsNoMore() {
        served++;
        turn(100);
        nowNanos += TimeUnit.SECONDS.toNanos(1);
        long before = restedNanos;
        turn(100);
        assertThat(restedNanos).isEqualTo(before);
    }

    @Test
    void turnsGrowWhileTheyAreQuickAndShrinkWhileTheyAreSlow() {
        int quick = 0;
        for (int i = 0; i < TURNS; i++) {
            served++;
            quick = turn(20);
        }
        assertThat(quick).isEqualTo(Pace.Purpose.SNAPSHOT.turnBytesMax);
        int slow = quick;
        for (int i = 0; i < TURNS; i++) {
            served++;
            slow = turn(1000);
        }
        assertThat(slow).isPositive().isLessThan(quick / 8);
    }

    @Test
    void turnsDoNotShrinkSinceSomeAreHeldUp() {
        int last = 0;
        for (int i = 0; i < TURNS; i++) {
            served++;
            last = turn(i % 2 == 0 ? 3000 : 20);
        }
        assertThat(last).isEqualTo(Pace.Purpose.SNAPSHOT.turnBytesMax);
    }
}
