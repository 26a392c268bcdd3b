package io.granary.testing;

import static org.assertj.core.api.Assertions.contentOf;
import static org.assertj.core.api.Assertions.fail;

import io.granary.slots.tier.Programs;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A client in another process. It writes each line of its input to the key of that name, and prints the value of the key. */
final class EchoProgram implements UnaryOperator<String>, AutoCloseable {

    /** The lines that complete a program in which {@code redis} is a client. */
    static final String IN_PYTHON = """

            import sys
            for line in sys.stdin:
                redis.set(line.strip(), line.strip())
                print(redis.get(line.strip()).decode(), flush=True)
            """;
    static final String IN_JAVASCRIPT = """

            require("readline").createInterface({ input: process.stdin }).on("line", async (line) => {
                await redis.set(line, line);
                console.log(await redis.get(line));
            }).on("close", () => redis.disconnect());
            """;
    static final String IN_NODE_REDIS = """

            require("readline").createInterface({ input: process.stdin }).on("line", async (line) => {
                await retry(() => redis.set(line, line));
                console.log(await retry(() => redis.get(line)));
            });
            """;
    /** A repeated job prints nothing. */
    static final String IN_BULLMQ = """

            const pending = new Set();
            worker.on("completed", (job, result) => pending.delete(result) && console.log(result));
            require("readline").createInterface({ input: process.stdin }).on("line", async (line) => {
                pending.add(line);
                await queue.add("echo", line);
            });
            """;
    static final String IN_CELERY = """

            import sys
            from celery.contrib.testing.worker import start_worker

            @app.task
            def echo(text):
                return text

            with start_worker(app, perform_ping_check=False):
                for line in sys.stdin:
                    print(echo.delay(line.strip()).get(timeout=30), flush=True)
            """;
    /** The format of a program around the lines that declare {@code client}. */
    static final String IN_GO = """
            package main

            import ("bufio"; "context"; "fmt"; "os"; "time"; "github.com/redis/go-redis/v9")

            func main() {
                %s
                for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
                    if err := client.Set(context.Background(), lines.Text(), lines.Text(), time.Hour).Err(); err != nil {
                        panic(err)
                    }
                    fmt.Println(client.Get(context.Background(), lines.Text()).Val())
                }
            }
            """;

    private final Process process;
    private final Path errors;

    /** @param command runs the file */
    EchoProgram(Path file, String source, String... command) throws IOException {
        errors = Path.of(file + ".errors");
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(errors.toFile());
        builder.command().add(Files.writeString(file, source).toString());
        String modules = Stream.of("ioredis", "node-redis", "bullmq").map(name -> Programs.installed(name + "/node_modules").toString())
                .collect(Collectors.joining(File.pathSeparator));
        builder.environment().putAll(Map.of(
                "NODE_PATH", modules, "GOPATH", Programs.installed("go-redis").toString(),
                "GOCACHE", Programs.installed("go-redis/cache").toString(), "GOTMPDIR", String.valueOf(file.getParent()),
                "GO111MODULE", "off", "CGO_ENABLED", "0"));
        process = builder.start();
    }

    @Override
    public String apply(String key) {
        try {
            process.outputWriter().append(key).append('\n').flush();
            String reply = process.inputReader().readLine();
            return reply != null ? reply : fail(errors());
        } catch (IOException failure) {
            return fail(errors(), failure);
        }
    }

    private String errors() {
        return errors.getFileName() + ": " + contentOf(errors.toFile());
    }

    @Override
    public void close() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly().onExit().join();
    }
}
