package io.granary.node.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class EditsTest {

    @ParameterizedTest
    @EnumSource
    void theCodeHasEachThreshold(Threshold threshold) throws IOException {
        try (InputStream file = Edits.class.getResourceAsStream("/" + threshold.type() + ".class")) {
            assertThat(ClassFile.of().parse(file.readAllBytes()).methods()).as(threshold.edit().subject())
                    .anyMatch(threshold.edit().concerns());
        }
    }

    @Test
    void aJdkWithOtherInternalsIsRefusedWithTheNameOfTheMissingMethod() throws IOException {
        byte[] otherClass = Files.readAllBytes(Path.of(URI.create("jrt:/java.base/java/lang/Object.class")));

        assertThatIllegalStateException().isThrownBy(() -> Edits.apply("java/lang/VirtualThread", otherClass))
                .withMessageContainingAll("The simulator needs the method schedule", Runtime.version().toString());
    }
}
