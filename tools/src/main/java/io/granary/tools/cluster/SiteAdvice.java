package io.granary.tools.cluster;

import io.granary.node.config.Promise;
import io.granary.node.problem.ProblemCode;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What an operator should do about a problem of a pair of sites. A command that lets a site accept writes comes after its condition: only
 * the operator can know whether the other site is gone or only cut off. A command that gives keys up comes last.
 */
final class SiteAdvice {

    private static final Set<ProblemCode> OF_OTHER_SITE = Set.of(ProblemCode.OTHER_SITE_SILENT, ProblemCode.OTHER_SITE_UNPAIRED);

    private final Survey survey;
    private final NodeProblem problem;
    private final String other;

    SiteAdvice(Survey survey, NodeProblem problem) {
        this.survey = survey;
        this.problem = problem;
        other = problem.facts().getOrDefault("other", "HOST:PORT");
    }

    Remedy remedy() {
        return switch (problem.known()) {
            case SITE_UNCONFIRMED -> cause().orElse(step("Wait for the answer of that site. If it lasts, run " + there("status", "")));
            case SITE_CLOSED -> cause().orElse(step("Give your applications the address of that site. To save the writes that it lacks, "
                    + "and to follow it, run " + survey.command("rejoin", surplus())));
            case SITE_SWITCHING -> problem.number("epoch", 0) == 0
                    ? step("Unless granary follow is running, run " + pairing(other, here()))
                    : cause().orElse(step("Wait some seconds. If it lasts although " + other + " is active, run "
                            + survey.command("rejoin", surplus())));
            case OTHER_SITE_SILENT -> step("Start the site of " + other + ", or restore the connection to it; " + withoutOtherSite());
            case OTHER_SITE_UNPAIRED -> withStranger();
            case STANDBY_MISSING ->
                    step("To save the writes that only that site has, and to make it the standby, run " + there("rejoin", surplus()));
            case STANDBY_BEHIND -> step("It continues by itself when the cause has ended. To check that site, run " + there("status", ""));
            case STANDBY_HELD -> step("To keep these keys, run " + atStandby("take-over", "--lost") + "; to discard them, run "
                    + atStandby("following", "--copy-again"));
            case STANDBY_COPYING -> step("Wait for the copy; " + survey.command("following", "") + " shows how far it is");
            case STANDBY_DIFFERS -> lackedPromise()
                    .map(word -> Advice.specific(problem, problem.advice() + "; for the promise, run " + atStandby("promise", word), word))
                    .orElse(Advice.usual(problem));
            case null, default -> Advice.usual(problem);
        };
    }

    private Remedy step(String text) {
        return Advice.specific(problem, text, other, state(), problem.number("epoch", 0));
    }

    /** Only the owner of slot 0 knows whether the other site answers. */
    private Optional<Remedy> cause() {
        return survey.complaints().filter(each -> each.problem().isOneOf(OF_OTHER_SITE)).findFirst()
                .map(root -> new SiteAdvice(survey, root.problem()).remedy().after(root, survey));
    }

    private Optional<String> lackedPromise() {
        String lacks = problem.facts().getOrDefault("lacks", "");
        return Stream.of(Promise.ZONES, Promise.ON).map(Promise::word).filter(word -> lacks.contains(Promise.DIRECTIVE + " " + word))
                .findFirst();
    }

    private String withoutOtherSite() {
        return switch (state()) {
            case "active" -> "if it is lost for good, run " + survey.command("following", "--stop");
            case "unconfirmed" -> "if it has not taken over, run " + survey.command("following", "--open");
            default -> "if it is lost, run " + survey.command("take-over", "--lost");
        };
    }

    private Remedy withStranger() {
        String end = survey.command("following", "--stop");
        return switch (state()) {
            case "active" -> step("If it is empty or still the standby, run " + pairing(here(), other)
                    + "; to continue without a standby, run " + end);
            case "unconfirmed" -> step("If it has not taken over, run " + survey.command("following", "--open"));
            default -> Remedy.own("If it has lost its data, run " + survey.command("take-over", "--lost")
                    + "; if it has lost only the login, run " + pairing(other, here()) + "; if it has ended the pair, run " + end);
        };
    }

    private String state() {
        return problem.facts().getOrDefault("state", "");
    }

    private String surplus() {
        return "--surplus surplus-" + problem.number("epoch", 0);
    }

    private String here() {
        return survey.answering().getFirst().address().toString();
    }

    private String pairing(String active, String standby) {
        return command("follow " + active + " " + standby + " --standby");
    }

    private String atStandby(String verb, String arguments) {
        return state().equals("active") ? there(verb, arguments) : survey.command(verb, arguments);
    }

    /** A command for the other site. */
    private String there(String verb, String arguments) {
        return command(verb + " " + other + (arguments.isEmpty() ? "" : " " + arguments));
    }

    private String command(String words) {
        return survey.caller().program() + " " + words + survey.caller().options();
    }
}
