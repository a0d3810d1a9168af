package dev.multipaxos.lint;

import com.google.errorprone.BugPattern;
import com.google.errorprone.VisitorState;
import com.google.errorprone.bugpatterns.BugChecker;
import com.google.errorprone.matchers.Description;
import com.google.errorprone.util.ASTHelpers;
import com.sun.source.tree.MemberReferenceTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.NewClassTree;
import com.sun.source.tree.Tree;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import javax.lang.model.element.Element;

/** Finds the uses of the default locale, charset and time zone that Error Prone's own checks allow. */
@BugPattern(
        summary = "The result depends on the default locale, charset or time zone. Pass one explicitly.",
        severity = BugPattern.SeverityLevel.ERROR)
public final class PlatformDefault extends BugChecker
        implements BugChecker.MethodInvocationTreeMatcher,
                BugChecker.NewClassTreeMatcher,
                BugChecker.MemberReferenceTreeMatcher {
    private static final long serialVersionUID = 1;

    /** Matches the signatures of the methods and constructors, which are written without packages. */
    private static final Pattern USES = anyOf(List.of(
            "(Locale|TimeZone)\\.getDefault\\(.*",
            "ZoneId\\.systemDefault\\(\\)",
            "Charset\\.defaultCharset\\(\\)",
            "(Calendar\\.getInstance|GregorianCalendar\\.GregorianCalendar)\\((?!TimeZone,Locale).*",
            "FastDateFormat\\.get\\w*Instance\\((?!.*TimeZone,Locale).*",
            "DateTimeFormatter\\.ofLocalized.*",
            "(Date|Time|Timestamp)\\.(valueOf|toLocal\\w+)\\(.*",
            "PrintStream\\.PrintStream\\((OutputStream|OutputStream,boolean|File|String)\\)",
            "Process\\.(inputReader|errorReader|outputWriter)\\(\\)"));

    /** Error Prone checks the calls of these methods, but not the references to them. */
    private static final Pattern REFERENCES = anyOf(List.of(
            "String\\.(toLowerCase|toUpperCase|getBytes)\\(\\)",
            "String\\.String\\(byte\\[]\\)",
            "String\\.formatted\\(.*",
            "(String|PrintStream|PrintWriter)\\.(format|printf)\\(String,.*"));

    private static Pattern anyOf(List<String> patterns) {
        return Pattern.compile(String.join("|", patterns));
    }

    @Override
    public Description matchMethodInvocation(MethodInvocationTree tree, VisitorState state) {
        return match(tree, USES);
    }

    @Override
    public Description matchNewClass(NewClassTree tree, VisitorState state) {
        return match(tree, USES);
    }

    @Override
    public Description matchMemberReference(MemberReferenceTree tree, VisitorState state) {
        Description use = match(tree, USES);
        return use.equals(Description.NO_MATCH) ? match(tree, REFERENCES) : use;
    }

    private Description match(Tree tree, Pattern signatures) {
        Element method = ASTHelpers.getSymbol(tree);
        String parameters = method.toString().replaceAll("^<.*?>|\\w+\\.(?=\\w)", "");
        String signature = Objects.requireNonNull(method.getEnclosingElement()).getSimpleName() + "." + parameters;
        return signatures.matcher(signature).matches() ? describeMatch(tree) : Description.NO_MATCH;
    }
}
