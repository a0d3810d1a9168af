package dev.multipaxos.codecs;

import com.fasterxml.jackson.core.Version;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.cfg.PackageVersion;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes a record through its accessors. Jackson 2.15.0 does not see the fields of a record, and would write an empty
 * object.
 */
final class RecordAccessorIntrospector extends NopAnnotationIntrospector {
    private static final long serialVersionUID = 1;

    static boolean isNeeded() {
        Version jackson = PackageVersion.VERSION;
        return jackson.getMinorVersion() == 15 && jackson.getPatchLevel() == 0;
    }

    @Override
    public @Nullable PropertyName findNameForSerialization(Annotated member) {
        boolean isAccessor = member instanceof AnnotatedMethod method
                && method.getDeclaringClass().isRecord()
                && Stream.of(method.getDeclaringClass().getRecordComponents())
                        .anyMatch(component -> component.getAccessor().equals(method.getAnnotated()));
        return isAccessor ? PropertyName.USE_DEFAULT : null;
    }
}
