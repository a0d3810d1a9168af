package dev.multipaxos.codecs;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Declares the {@linkplain dev.multipaxos.PaxosNode.Builder#version version of the application} that added a field, a
 * type or an enum constant to the commands of a {@link Json} codec. Until every member runs that version, a command
 * that uses the annotated element fails with {@link dev.multipaxos.PaxosException.NotExecuted} and does not enter the
 * log.
 *
 * <p>A command does not use a field that has its initial value. For a record, that value is null, an empty {@code
 * Optional}, zero or false. If Jackson creates an object through a builder, annotate the builder's method as well.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.FIELD, ElementType.METHOD})
public @interface Since {

    /** {@return the first version of the application that knows the element} */
    int value();
}
