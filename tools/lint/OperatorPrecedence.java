import com.sun.source.tree.BinaryTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.Tree.Kind;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreeScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.Diagnostic;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;

/**
 * Reports operators that are mixed without parentheses, in the modules of the working directory. The argument is a regular expression for
 * the exempt classes.
 *
 * <p>Error Prone has such a check, but cannot exempt a file from a single check. Checkstyle can, but needs minutes to parse the sources.
 */
final class OperatorPrecedence {

    private static final Set<Kind> LOGICAL = Set.of(Kind.CONDITIONAL_AND, Kind.CONDITIONAL_OR, Kind.AND, Kind.OR, Kind.XOR);
    private static final Set<Kind> ARITHMETIC = Set.of(Kind.PLUS, Kind.MINUS, Kind.MULTIPLY, Kind.DIVIDE);
    private static final Set<Kind> BITWISE =
            Set.of(Kind.AND, Kind.OR, Kind.XOR, Kind.LEFT_SHIFT, Kind.RIGHT_SHIFT, Kind.UNSIGNED_RIGHT_SHIFT);

    private OperatorPrecedence() {}

    public static void main(String[] arguments) throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        List<Path> sources = sources(Pattern.compile(".java.(?:" + arguments[0] + ").java"));
        var files = compiler.getStandardFileManager(null, null, null).getJavaFileObjectsFromPaths(sources);
        var task = (JavacTask) compiler.getTask(null, null, null, null, null, files);
        int status = 0;
        for (CompilationUnitTree unit : task.parse()) {
            for (Tree operand : unclearOperands(unit)) {
                Trees.instance(task).printMessage(Diagnostic.Kind.ERROR, "put this operation in parentheses", operand, unit);
                status = 1;
            }
        }
        System.exit(status);
    }

    private static List<Path> sources(Pattern exempt) throws IOException {
        List<Path> sources = new ArrayList<>();
        try (var modules = Files.newDirectoryStream(Path.of(""), module -> Files.isDirectory(module.resolve("src")))) {
            for (Path module : modules) {
                try (Stream<Path> files = Files.walk(module.resolve("src"))) {
                    files.filter(file -> file.toString().endsWith(".java") && !exempt.matcher(file.toString()).find())
                            .forEach(sources::add);
                }
            }
        }
        return sources;
    }

    private static List<Tree> unclearOperands(CompilationUnitTree unit) {
        List<Tree> unclear = new ArrayList<>();
        new TreeScanner<Void, Void>() {
            @Override
            public Void visitBinary(BinaryTree tree, Void unused) {
                Stream.of(tree.getLeftOperand(), tree.getRightOperand())
                        .filter(operand -> needsParentheses(operand.getKind(), tree.getKind()))
                        .forEach(unclear::add);
                return super.visitBinary(tree, null);
            }
        }.scan(unit, null);
        return unclear;
    }

    private static boolean needsParentheses(Kind inner, Kind outer) {
        return LOGICAL.contains(inner) ? LOGICAL.contains(outer) && inner != outer : ARITHMETIC.contains(inner) && BITWISE.contains(outer);
    }
}
