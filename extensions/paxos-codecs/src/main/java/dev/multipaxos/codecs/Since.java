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
 *
 * <p>In a class, initialize a new {@code Optional} field with {@code Optional.empty()}. A field counts as used if the
 * constructor changes it from null to an empty list, and every such command is then refused until the cluster version
 * has risen. Keep the null in the field, and replace it where the field is read.
 *
 * <p>The initial value must be constant, because old commands are decoded with it. If two objects from a class's
 * no-argument constructor differ in such a field, as with {@code UUID.randomUUID()}, the codec refuses to encode
 * commands that contain the class. It does not detect a value that changes slowly, such as {@code LocalDate.now()}, or
 * one that a constructor with arguments computes.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.FIELD, ElementType.METHOD})
public @interface Since {

    /** {@return the first version of the application that knows the element} */
    int value();
}
