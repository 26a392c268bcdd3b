package io.granary.tools.move;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class MigrationWindowTest {

    private final MigrationWindow window = new MigrationWindow();

    @Test
    void aFailureHalvesTheMigrationsAndEachSuccessAddsOne() throws IOException {
        for (int i = 0; i < 8; i++) {
            window.enter();
        }
        window.leave(false);
        window.leave(true);
        assertThat(window.isFull()).as("6 of 5").isTrue();
        window.leave(true);
        assertThat(window.isFull()).as("5 of 6").isFalse();
    }

    @Test
    void oneMigrationMayAlwaysRun() throws IOException {
        window.enter();
        window.leave(false);
        assertThat(window.isFull()).isFalse();
    }
}
