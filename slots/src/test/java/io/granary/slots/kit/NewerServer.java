package io.granary.slots.kit;

import io.granary.slots.tier.Programs;

/** Servers with newer commands than the redis-server on the PATH. {@code .ci/install} puts them below {@code target}. */
public enum NewerServer {
    /** Redis 8.8. */
    REDIS("redis-server"),
    /** Valkey 9.1. */
    VALKEY("valkey-server");

    private final String program;

    NewerServer(String program) {
        this.program = program;
    }

    /** Starts the server like {@link RedisServer#start}. */
    public RedisServer start(String... directives) {
        return RedisServer.run(path(), directives);
    }

    /** The program to run. */
    public String path() {
        return Programs.installed(program + "/bin/" + program).toString();
    }
}
