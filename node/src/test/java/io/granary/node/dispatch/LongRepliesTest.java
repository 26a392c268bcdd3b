package io.granary.node.dispatch;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.process.MemoryBudget;
import org.junit.jupiter.api.Test;

class LongRepliesTest {

    private final LongReplies replies = new LongReplies(() -> 100, MemoryBudget.unlimited());

    @Test
    void aReplyMayTakeHalfOfTheMemoryThatWasLeft() {
        replies.begin(false);
        assertThatCode(() -> replies.check(100, _ -> false)).doesNotThrowAnyException();
        assertThatThrownBy(() -> replies.check(101, _ -> false)).hasMessage(LongReplies.NO_MEMORY);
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
