package io.granary.node.acl;

/** Why a rule cannot be applied to a user or role, in the words of Redis. */
public final class BadRuleException extends Exception {

    private static final long serialVersionUID = 1L;

    /** What is wrong with a rule. */
    public enum Problem {
        UNKNOWN_COMMAND("Unknown command or category name in ACL"),
        SYNTAX("Syntax error"),
        KEYS_AFTER_ALL("Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any effect."
                + " Try 'resetkeys' to start with an empty list of patterns"),
        CHANNELS_AFTER_ALL("Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have any"
                + " effect. Try 'resetchannels' to start with an empty list of channels"),
        UNKNOWN_PASSWORD("The password you are trying to remove from the user does not exist"),
        UNKNOWN_ROLE("The specified ACL role does not exist"),
        BAD_HASH("The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters"),
        ARGUMENT_OF_SUBCOMMAND("Allowing first-arg of a subcommand is not supported"),
        OPEN_SELECTOR("Unmatched parenthesis in acl selector");

        private final String text;

        Problem(String text) {
            this.text = text;
        }
    }

    private final Problem problem;
    private final String rule;

    BadRuleException(Problem problem) {
        this(problem, "");
    }

    /** @param rule the rule as it was given */
    BadRuleException(Problem problem, String rule) {
        super(problem.text, null, false, false);
        this.problem = problem;
        int zero = rule.indexOf('\0');
        this.rule = zero < 0 ? rule : rule.substring(0, zero);
    }

    public Problem problem() {
        return problem;
    }

    /** The rule, up to a zero byte. */
    public String rule() {
        return rule;
    }

    /** The error of a subcommand of ACL: {@code SETUSER} or {@code SETROLE}. */
    public String answer(String subcommand) {
        return problem == Problem.OPEN_SELECTOR ? getMessage() + " starting at '" + rule + "'."
                : "Error in ACL " + subcommand + " modifier '" + rule + "': " + getMessage();
    }
}
