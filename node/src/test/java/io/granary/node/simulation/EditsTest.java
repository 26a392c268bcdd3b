package io.granary.node.simulation;

import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class EditsTest {

    @Test
    void aJdkWithOtherInternalsIsRefusedWithTheNameOfTheMissingMethod() throws IOException {
        byte[] otherClass = Files.readAllBytes(Path.of(URI.create("jrt:/java.base/java/lang/Object.class")));

        assertThatIllegalStateException().isThrownBy(() -> Edits.apply("java/lang/VirtualThread", otherClass))
                .withMessageContainingAll("The simulator needs the method schedule", Runtime.version().toString());
    }
}
