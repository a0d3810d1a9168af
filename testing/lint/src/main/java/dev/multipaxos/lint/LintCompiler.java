package dev.multipaxos.lint;

import com.google.errorprone.ErrorProneJavaCompiler;
import com.google.errorprone.bugpatterns.BugChecker;
import com.google.errorprone.scanner.BuiltInCheckerSuppliers;
import com.google.errorprone.scanner.ScannerSupplier;
import java.util.List;
import java.util.ServiceLoader;
import javax.tools.JavaCompiler;
import org.codehaus.plexus.compiler.CompilerConfiguration;
import org.codehaus.plexus.compiler.CompilerException;
import org.codehaus.plexus.compiler.CompilerResult;
import org.codehaus.plexus.compiler.javac.InProcessCompiler;
import org.codehaus.plexus.compiler.javac.JavacCompiler;
import org.codehaus.plexus.compiler.javac.JavaxToolsCompiler;

/**
 * Runs javac with Error Prone and NullAway for Maven's compiler plugin, and treats warnings as errors.
 *
 * <p>As a javac plugin, Error Prone would get a new class loader for each compilation, and the JVM would load and
 * compile it again each time. This class is a dependency of the Maven plugin, whose class loader all modules share.
 */
public final class LintCompiler extends JavacCompiler {

    private static final List<String> OPTIONS = List.of(
            "-XDcompilePolicy=simple",
            "-XDaddTypeAnnotationsToSymbol=true",
            "--should-stop=ifError=FLOW",
            "-XepDisableWarningsInGeneratedCode",
            "-XepExcludedPaths:.*/generated-(test-)?sources/.*",
            "-Xep:JavaLangClash:OFF",
            // These three find no fault, and only suggest newer syntax.
            "-Xep:IfChainToSwitch:OFF",
            "-Xep:RefactorSwitch:OFF",
            "-Xep:UnnamedVariable:OFF",
            "-Xep:NullAway:ERROR",
            "-XepOpt:NullAway:OnlyNullMarked=true");

    /** Nothing that the main code stores, sends or parses may depend on the default locale, charset or time zone. */
    private static final List<String> MAIN_OPTIONS = List.of(
            "-Xep:DefaultCharset:ERROR",
            "-Xep:DefaultLocale:ERROR",
            "-Xep:JavaTimeDefaultTimeZone:ERROR",
            "-Xep:StringCaseLocaleUsage:ERROR");

    private static final List<String> TEST_OPTIONS = List.of("-Xep:PlatformDefault:OFF");

    @Override
    public String getCompilerId() {
        return "lint";
    }

    @Override
    public CompilerResult performCompile(CompilerConfiguration configuration) throws CompilerException {
        configuration.setShowWarnings(true);
        configuration.setFailOnWarning(true);
        OPTIONS.forEach(option -> configuration.addCompilerCustomArgument(option, null));
        boolean isTest = configuration.getOutputLocation().endsWith("test-classes");
        (isTest ? TEST_OPTIONS : MAIN_OPTIONS).forEach(option -> configuration.addCompilerCustomArgument(option, null));
        return super.performCompile(configuration);
    }

    @Override
    protected InProcessCompiler inProcessCompiler() {
        return new JavaxToolsCompiler() {
            @Override
            protected JavaCompiler newJavaCompiler() {
                return new ErrorProneJavaCompiler(BuiltInCheckerSuppliers.defaultChecks()
                        .plus(pluginChecks())
                        .plus(ScannerSupplier.fromBugCheckerClasses(PlatformDefault.class)));
            }
        };
    }

    /** Finds NullAway's checks. Error Prone itself looks for plugins only on the annotation processor path. */
    private static ScannerSupplier pluginChecks() {
        return ScannerSupplier.fromBugCheckerClasses(
                ServiceLoader.load(BugChecker.class, LintCompiler.class.getClassLoader()).stream()
                        .<Class<? extends BugChecker>>map(ServiceLoader.Provider::type)
                        .toList());
    }
}
