package io.granary.node.dispatch;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.config.Configuration;
import io.granary.node.process.MemoryBudget;
import io.granary.node.system.Clock;
import org.junit.jupiter.api.Test;

class LongRepliesTest {

    private static final long BEYOND_ANY_MACHINE = 1L << 60;

    private final LongReplies replies = new LongReplies(MemoryBudget.unlimited());

    @Test
    void withoutALimitAReplyEndsBeforeTheMachineIsFull() {
        replies.begin(false);
        assertThatCode(() -> replies.check(100, _ -> false)).doesNotThrowAnyException();
        assertThatThrownBy(() -> replies.check(BEYOND_ANY_MACHINE, _ -> false)).hasMessage(LongReplies.NO_MEMORY);
    }

    @Test
    void aReplyEndsAtTheLimit() {
        LongReplies limited = new LongReplies(new MemoryBudget(Configuration.of("--memory-limit", "4mb"), null, Clock.SYSTEM));
        limited.begin(false);
        assertThatThrownBy(() -> limited.check(8 << 20, _ -> false)).hasMessage(LongReplies.NO_MEMORY + " (memory-limit)");
    }

    @Test
    void aCommandEndsWithItsClient() {
        replies.begin(false);
        assertThatThrownBy(() -> replies.check(50, bytes -> bytes == 50)).isInstanceOf(ReplyTooLongException.class);
    }

    @Test
    void aCommandThatWritesIsCompleted() {
        replies.begin(true);
        assertThatCode(() -> replies.check(101, _ -> true)).doesNotThrowAnyException();
        replies.begin(false);
        replies.end();
        assertThatCode(() -> replies.check(101, _ -> true)).as("between two commands").doesNotThrowAnyException();
    }
}
