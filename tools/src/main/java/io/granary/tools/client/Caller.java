package io.granary.tools.client;

/**
 * How an operator has called this tool. So each command that a text names as the next step can be typed as it is.
 *
 * @param program the name of the tool, such as {@code bin/granary}
 * @param local whether the call means the cluster of {@code granary up}, and names no node
 * @param options the options of the connection, each with a space in front; never a password
 */
public record Caller(String program, boolean local, String options) {

    /** A call without options. */
    public static final Caller PLAIN = new Caller("granary", false, "");

    /**
     * A command for the same cluster.
     *
     * @param node any node that answers
     * @param arguments what follows the node; empty if nothing does
     */
    public String command(String verb, Address node, String arguments) {
        return program + " " + verb + (local ? "" : " " + node) + (arguments.isEmpty() ? "" : " " + arguments) + options;
    }

    /** The text as one word of the shell. */
    public static String word(String text) {
        return text.matches("[\\w@%+=:,./-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }

    /** What starts nodes that are down; empty if this tool cannot know. */
    public String start() {
        return local ? program + " up" + options : "";
    }

    /** What gives the user of this tool all rights again; empty if this tool cannot do it. */
    public String rescue() {
        return local ? program + " up --rescue" + options : "";
    }
}
