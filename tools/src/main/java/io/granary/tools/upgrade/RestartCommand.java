package io.granary.tools.upgrade;

import io.granary.tools.client.Address;
import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The shell command with which an operator restarts a node. It contains {@code {node}}, {@code {host}} or {@code {port}}, which stand for
 * the address of the node.
 *
 * <p>Nodes announce their addresses themselves. So an address is only used if it consists of characters without a meaning in any shell.
 * Then it is the same text within quotes and without, and also in a command that {@code ssh} hands to the shell of another machine.
 */
public record RestartCommand(String template) {

    private static final Pattern PLACE = Pattern.compile("\\{(node|host|port)}");
    /** A text that begins with a hyphen would be an option. */
    private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9._:%][A-Za-z0-9._:%-]*");
    /** A program that the command leaves running must not keep the standard output open, which may be a JSON document for a pipe. */
    private static final String TO_ERROR_STREAM = "exec >&2\n";

    /** Restarts a unit of systemd on the machine of the node. */
    public static RestartCommand ofUnit(String unit) {
        return new RestartCommand("ssh {host} sudo systemctl restart " + unit);
    }

    public boolean namesTheNode() {
        return PLACE.matcher(template).find();
    }

    /** The command for one node. Fails if a shell could misread the address. */
    public String lineFor(Address node) throws IOException {
        if (node.port() == 0 || !PLAIN.matcher(node.host()).matches()) {
            throw new IOException("the address '" + node
                    + "' cannot be a word of a shell command; set cluster-announce-ip of this node to its IP address");
        }
        // an IPv6 address without brackets, as in CLUSTER NODES, because brackets are a pattern for file names
        return PLACE.matcher(template).replaceAll(place -> Matcher.quoteReplacement(switch (place.group(1)) {
            case "host" -> node.host();
            case "port" -> Integer.toString(node.port());
            default -> node.host() + ":" + node.port();
        }));
    }

    /** Starts the command for a node. What it prints goes to the error stream of this process. */
    Process start(Address node) throws IOException {
        return new ProcessBuilder("/bin/sh", "-c", TO_ERROR_STREAM + lineFor(node)).redirectInput(new File("/dev/null"))
                .redirectOutput(Redirect.INHERIT).redirectError(Redirect.INHERIT).start();
    }
}
