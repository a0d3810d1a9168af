package dev.multipaxos;

import dev.multipaxos.bytes.Bytes;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A kind of group that a {@link PaxosHost} can run: its state machine, commands and answers. The name stands in the
 * catalog, so it must stay the same in later versions of the application. Immutable.
 *
 * @param <S> the state machine
 * @param <C> commands
 * @param <R> their answers
 */
public final class GroupType<S extends StateMachine<C, R>, C, R> {

    /** The longest name of a type or a group, in bytes of UTF-8. */
    public static final int NAME_BYTES_MAX = 255;

    /**
     * Makes state machines. Called on any thread of the host, by several at a time. What it throws stops that group on
     * this host.
     *
     * @param <S> the state machine
     */
    @FunctionalInterface
    public interface Factory<S> {

        /**
         * Makes a new state machine.
         *
         * @param group the name of its group
         * @param store names its store on this host: the same at every start, and another one for a group that was
         *     created again or has come back. {@link HostListener#groupLeft} says when it can be deleted
         * @return the state machine
         */
        S make(String group, int store);
    }

    /** Keeps the application's function, whose class loader the threads of a host get. */
    private final Object origin;

    private final String name;
    private final Factory<S> factory;
    private final boolean isStored;
    private final Codec<C> commands;
    private final Codec<R> answers;

    private GroupType(
            String name, Object origin, Factory<S> factory, boolean isStored, Codec<C> commands, Codec<R> answers) {
        this.name = checkName("type", name);
        this.origin = Objects.requireNonNull(origin, "factory");
        this.factory = factory;
        this.isStored = isStored;
        this.commands = Objects.requireNonNull(commands, "commands");
        this.answers = Objects.requireNonNull(answers, "answers");
    }

    /**
     * Describes groups whose state is in memory.
     *
     * @param name the name of the type
     * @param factory makes a new, empty state machine for the group of a name, as {@link Factory} does. It is also
     *     called to try out whether a snapshot can be restored, so it must have no other effect
     * @param commands how commands become bytes
     * @param answers how answers become bytes
     * @param <S> the state machine
     * @param <C> commands
     * @param <R> their answers
     * @return the type
     * @throws IllegalArgumentException if the name is empty, too long, or has control characters or spaces at its ends
     */
    public static <S extends StateMachine<C, R>, C, R> GroupType<S, C, R> of(
            String name, Function<String, S> factory, Codec<C> commands, Codec<R> answers) {
        return new GroupType<>(name, factory, (group, store) -> factory.apply(group), false, commands, answers);
    }

    /**
     * Describes groups whose state machines have a store of their own.
     *
     * @param name the name of the type
     * @param factory makes a state machine on the store that it is told
     * @param commands how commands become bytes
     * @param answers how answers become bytes
     * @param <S> the state machine
     * @param <C> commands
     * @param <R> their answers
     * @return the type
     * @throws IllegalArgumentException as {@link #of}
     */
    public static <S extends DurableStateMachine<C, R>, C, R> GroupType<S, C, R> stored(
            String name, Factory<S> factory, Codec<C> commands, Codec<R> answers) {
        return new GroupType<>(name, factory, factory, true, commands, answers);
    }

    /** Names are compared as they are, so what cannot be seen in one is refused. */
    static String checkName(String of, String name) {
        int bytes = Bytes.utf8(Objects.requireNonNull(name, "name")).length();
        if (bytes == 0 || bytes > NAME_BYTES_MAX) {
            throw new IllegalArgumentException(
                    "the name of a " + of + " must have 1 to " + NAME_BYTES_MAX + " bytes, and has " + bytes);
        }
        for (int at = 0; at < name.length(); at = name.offsetByCodePoints(at, 1)) {
            int letter = name.codePointAt(at);
            boolean isAtEnd = at == 0 || at == name.length() - 1;
            if (Character.isISOControl(letter)
                    || letter == 0xfeff
                    || Character.getType(letter) == Character.SURROGATE
                    || (isAtEnd && Character.isSpaceChar(letter))) {
                throw new IllegalArgumentException(String.format(
                        "the name of a %s has U+%04X behind \"%s\": it may have no control character, no byte-order mark, no half of a character, and no space at its ends",
                        of, letter, name.substring(0, at)));
            }
        }
        return name;
    }

    /** {@return its name} */
    public String name() {
        return name;
    }

    /** {@return what makes its state machines} */
    public Factory<S> factory() {
        return factory;
    }

    /** {@return whether these have a store of their own} */
    public boolean isStored() {
        return isStored;
    }

    /** {@return how commands become bytes} */
    public Codec<C> commands() {
        return commands;
    }

    /** {@return how answers become bytes} */
    public Codec<R> answers() {
        return answers;
    }

    @Nullable
    ClassLoader loader() {
        return origin.getClass().getClassLoader();
    }

    @Override
    public String toString() {
        return "type \"" + name + "\"";
    }
}
