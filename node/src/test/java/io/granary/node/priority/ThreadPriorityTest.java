package io.granary.node.priority;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
class ThreadPriorityTest {

    @Test
    @Tag("system")
    void workInTheBackgroundHasASmallerShareFromItsFirstStepOn() throws Exception {
        Scheduling own = ofAPlainThread();

        Scheduling given = on(Executors.newSingleThreadExecutor(
                ThreadPriority.BACKGROUND.factory(Thread.ofPlatform().name("in the background"))));

        assertThat(given).isEqualTo(new Scheduling(Math.min(19, own.nice() + 5), Scheduling.SCHED_BATCH));
    }

    @Test
    void aPriorityIsGivenOnlyToTheThreadsWithTheName() throws Exception {
        Scheduling own = ofAPlainThread();
        ExecutorService named = Executors.newSingleThreadExecutor(Thread.ofPlatform().name("compiler of tests").factory());
        ExecutorService other = Executors.newSingleThreadExecutor(Thread.ofPlatform().name("other compiler").factory());
        named.submit(() -> { }).get();
        other.submit(() -> { }).get();

        ThreadPriority.BACKGROUND.giveToThreads("compiler of");

        assertThat(on(named)).isEqualTo(new Scheduling(Math.min(19, own.nice() + 5), Scheduling.SCHED_BATCH));
        assertThat(on(other)).isEqualTo(own);
    }

    @Test
    void whatServesClientsKeepsItsShare() throws Exception {
        Scheduling own = ofAPlainThread();

        assertThat(on(Executors.newSingleThreadExecutor(ThreadPriority.PROMPT.factory(Thread.ofPlatform()))))
                .isEqualTo(own);
    }

    @Test
    void aPolicyThatWasSetBeforeIsKept() throws Exception {
        ExecutorService background = Executors.newSingleThreadExecutor(
                ThreadPriority.BACKGROUND.factory(Thread.ofPlatform()));
        background.submit(ThreadPriority.BACKGROUND::take).get(10, TimeUnit.SECONDS);
        Scheduling twice = on(background);

        assertThat(twice.nice()).isLessThanOrEqualTo(Math.min(19, ofAPlainThread().nice() + 5));
    }

    private static Scheduling ofAPlainThread() throws Exception {
        return on(Executors.newSingleThreadExecutor());
    }

    private static Scheduling on(ExecutorService thread) throws Exception {
        try (thread) {
            CompletableFuture<Scheduling> told = new CompletableFuture<>();
            thread.execute(() -> {
                try {
                    told.complete(Scheduling.ofThisThread());
                } catch (Exception failure) {
                    told.completeExceptionally(failure);
                }
            });
            return told.get(10, TimeUnit.SECONDS);
        }
    }
}
