package io.granary.tools.cluster;

/** Where a node has a write when it confirms it, the weakest first. */
enum Durability {
    MEMORY("in memory only", ""),
    /** The node writes its first append-only file. */
    STARTING("in memory only until the append-only files are complete", ""),
    UNSYNCED("in memory, and on disk at no fixed time", "appendonly yes"),
    EVERY_SECOND("in memory, and on disk about a second later", "appendonly yes appendfsync everysec no-appendfsync-on-rewrite no"),
    DISK("on disk", "appendonly yes appendfsync always no-appendfsync-on-rewrite no");

    private static final String FIELD = "aof_fsync";

    final String text;
    /** The arguments of CONFIG SET that give a node at least this durability. */
    final String settings;

    Durability(String text, String settings) {
        this.text = text;
        this.settings = settings;
    }

    /** Other servers do not tell when they sync, so this is the least that is certain. */
    static Durability of(NodeReport node) {
        return node.info().number("aof_enabled") != 1 ? MEMORY : switch (node.info().text(FIELD)) {
            case "always" -> DISK;
            case "everysec" -> EVERY_SECOND;
            case "starting" -> STARTING;
            default -> UNSYNCED;
        };
    }

    /** Whether the settings of a node are known to give less than this. */
    boolean exceeds(NodeReport node) {
        Durability other = of(node);
        boolean known = other == MEMORY || (other != STARTING && !node.info().text(FIELD).isEmpty());
        return known && this != STARTING && compareTo(other) > 0;
    }
}
