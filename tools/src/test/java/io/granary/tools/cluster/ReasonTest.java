package io.granary.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an operator reads where an exception names no more than a file. */
class ReasonTest {

    @Test
    void aFileIsNamedWithWhatIsWrongWithIt(@TempDir Path folder) throws IOException {
        Path missing = folder.resolve("missing");
        Path file = Files.createFile(folder.resolve("file"));

        assertThat(Reason.of(catchThrowableOfType(IOException.class, () -> Files.readAllBytes(missing))))
                .isEqualTo(missing + ": no such file or directory");
        assertThat(Reason.of(catchThrowableOfType(IOException.class, () -> Files.createDirectories(file))))
                .isEqualTo(file + ": is there already, and something else");
        assertThat(Reason.of(catchThrowableOfType(IOException.class, () -> Files.newDirectoryStream(file).close())))
                .isEqualTo(file + ": not a directory");
        assertThat(Reason.of(catchThrowableOfType(IOException.class, () -> Files.delete(folder))))
                .isEqualTo(folder + ": directory not empty");
        assertThat(Reason.of(new EOFException())).isEqualTo("EOFException");
    }
}
