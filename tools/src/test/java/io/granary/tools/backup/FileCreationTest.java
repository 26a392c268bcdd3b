package io.granary.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The server and the tools create their files through {@code PrivateFiles}. Temporary files of Java are private anyway. */
class FileCreationTest {

    private static final Pattern CREATION = Pattern.compile(
            "\\bFiles\\.(createDirector|createFile|write|newOutputStream|newBufferedWriter)|OpenOption\\.CREATE"
                    + "|new (FileOutputStream|FileWriter|RandomAccessFile)|\\.mkdirs?\\(");

    /** Their files have no data: a process ID, and a library of the distribution. */
    private static final List<String> PUBLIC = List.of("PidFile.java", "NativeLibrary.java");

    @Test
    void oneClassCreatesFiles() throws IOException {
        List<String> creators = new ArrayList<>();
        for (String module : List.of("persistence", "sources", "node", "tools")) {
            try (Stream<Path> files = Files.walk(Path.of("..", module, "src/main/java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    if (CREATION.matcher(Files.readString(file)).find()) {
                        creators.add(String.valueOf(file.getFileName()));
                    }
                }
            }
        }
        creators.removeAll(PUBLIC);
        assertThat(creators).containsExactly("PrivateFiles.java");
    }
}
