package dev.multipaxos;

import dev.multipaxos.service.HostUpkeep;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.Names;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A kind of group that a {@link PaxosHost} can run, defined by its state machine and its codecs. The type's name is
 * stored in the catalog (the replicated list of all groups), so the name must not change in later versions of the
 * application. This class is immutable.
 *
 * @param <S> the type of the state machine
 * @param <C> the type of commands
 * @param <R> the type of results
 */
public final class GroupType<S extends StateMachine<C, R>, C, R extends @Nullable Object> {

    /** The maximum length of the name of a type or a group, in UTF-8 bytes. */
    public static final int NAME_BYTES_MAX = 255;

    /**
     * Creates state machines. A factory is called concurrently from any of the host's threads. If it throws, the
     * affected group stops on this host.
     *
     * @param <S> the type of the state machine
     */
    @FunctionalInterface
    public interface Factory<S> {

        /**
         * Creates a state machine.
         *
         * @param group the name of its group
         * @param store identifies the state machine's store (its own database) on this host. The value is stable across
         *     restarts, and changes when the group is recreated or moves back to this host.
         *     {@link HostListener#groupLeft} reports when the store can be deleted
         */
        S make(String group, int store);
    }

    /** Where the state machines keep their state. */
    private enum Kind {
        MEMORY,
        STORE,
        DIRECTORY
    }

    /** The factory function that the application supplied. The host's threads use the function's class loader. */
    private final Object origin;

    private final String name;
    private final Factory<S> factory;
    private final Kind kind;
    private final Codec<C> commands;
    private final Codec<R> answers;
    private final int featureLevel;

    private GroupType(
            String name,
            Object origin,
            Factory<S> factory,
            Kind kind,
            Codec<C> commands,
            Codec<R> answers,
            int featureLevel) {
        this.featureLevel = featureLevel;
        this.name = checkName("type", name);
        this.origin = Objects.requireNonNull(origin, "factory");
        this.factory = factory;
        this.kind = kind;
        this.commands = Objects.requireNonNull(commands, "commands");
        this.answers = Objects.requireNonNull(answers, "answers");
    }

    /**
     * Creates a type for groups that keep their state in memory.
     *
     * @param name the name of the type
     * @param factory creates an empty state machine for the group with the given name, and is called in the same way as
     *     a {@link Factory}. The host also calls this function to verify that a snapshot can be restored, so the
     *     function must have no side effects
     * @param commands the codec for commands
     * @param answers the codec for results
     * @param <S> the type of the state machine
     * @param <C> the type of commands
     * @param <R> the type of results
     * @throws IllegalArgumentException if the name is empty or too long, contains control characters, or starts or ends
     *     with a space
     */
    public static <S extends StateMachine<C, R>, C, R extends @Nullable Object> GroupType<S, C, R> of(
            String name, Function<String, S> factory, Codec<C> commands, Codec<R> answers) {
        return new GroupType<>(name, factory, new ByName<>(factory), Kind.MEMORY, commands, answers, 0);
    }

    /**
     * Creates a type for groups whose state machines have their own store.
     *
     * @param name the name of the type
     * @param factory creates a state machine on the given store
     * @param commands the codec for commands
     * @param answers the codec for results
     * @param <S> the type of the state machine
     * @param <C> the type of commands
     * @param <R> the type of results
     * @throws IllegalArgumentException if the name is invalid, as for {@link #of}
     */
    public static <S extends DurableStateMachine<C, R>, C, R extends @Nullable Object> GroupType<S, C, R> stored(
            String name, Factory<S> factory, Codec<C> commands, Codec<R> answers) {
        return new GroupType<>(name, factory, factory, Kind.STORE, commands, answers, 0);
    }

    /**
     * Creates a type for groups whose state machines save to directories. The directory of a group may be named after
     * the group: a host closes and deletes a replica before it opens another one of the same name.
     *
     * @param name the name of the type
     * @param factory creates a state machine for the group with the given name, and is called in the same way as a
     *     {@link Factory}
     * @param commands the codec for commands
     * @param answers the codec for results
     * @param <S> the type of the state machine
     * @param <C> the type of commands
     * @param <R> the type of results
     * @throws IllegalArgumentException if the name is invalid, as for {@link #of}
     */
    public static <S extends DirectoryStateMachine<C, R>, C, R extends @Nullable Object>
            GroupType<S, C, R> ofDirectories(
                    String name, Function<String, S> factory, Codec<C> commands, Codec<R> answers) {
        return new GroupType<>(name, factory, new ByName<>(factory), Kind.DIRECTORY, commands, answers, 0);
    }

    /**
     * Declares the feature level that a host needs in order to read the data of this type's groups. A feature level is
     * a number that identifies the features of a library version. Once all hosts support the level, {@link
     * PaxosHost#featureLevel} rises to it, and hosts of earlier versions are refused. This method is for modules that
     * are released with the library. Applications use {@link PaxosHost.Builder#version} instead.
     *
     * @param level the library's feature level
     * @return a type that differs from this one only in its level
     * @throws IllegalArgumentException if this version of the library does not support the level
     */
    public GroupType<S, C, R> withFeatureLevel(int level) {
        if (level < 0 || level > FeatureLevels.KNOWN) {
            throw new IllegalArgumentException(
                    this + " needs feature level " + level + ", but paxos-core supports 0 to " + FeatureLevels.KNOWN
                            + ": use the same version of all Multipaxos modules");
        }
        return new GroupType<>(name, origin, factory, kind, commands, answers, level);
    }

    /** {@return the level set by {@link #withFeatureLevel}, or 0} */
    public int featureLevel() {
        return featureLevel;
    }

    /** Validates the name of a group or of a type, and returns it. */
    static String checkName(String of, String name) {
        return Names.check(of, name, NAME_BYTES_MAX);
    }

    /** {@return the name of the type} */
    public String name() {
        return name;
    }

    /** {@return the factory for state machines} */
    public Factory<S> factory() {
        return factory;
    }

    /** {@return whether the state machines keep their state in their own files} */
    public boolean isStored() {
        return kind != Kind.MEMORY;
    }

    /** {@return whether the type was created with {@link #ofDirectories}} */
    public boolean savesDirectories() {
        return kind == Kind.DIRECTORY;
    }

    /** {@return the codec for commands} */
    public Codec<C> commands() {
        return commands;
    }

    /** {@return the codec for results} */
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

    /**
     * The factory of a type without store numbers. It passes on what the function reports about a full state or upkeep.
     */
    private record ByName<S>(Function<String, S> function) implements Factory<S>, StoreReporter, HostUpkeep {
        @Override
        public S make(String group, int store) {
            return function.apply(group);
        }

        @Override
        public String storeFullReason() {
            return function instanceof StoreReporter reporter ? reporter.storeFullReason() : "";
        }

        @Override
        public List<String> storeBlockers() {
            return function instanceof StoreReporter reporter ? reporter.storeBlockers() : List.of();
        }

        @Override
        public String checkStoreFiles() {
            return function instanceof StoreReporter reporter ? reporter.checkStoreFiles() : "";
        }

        @Override
        public boolean maintains(String group) {
            return function instanceof HostUpkeep upkeep && upkeep.maintains(group);
        }

        @Override
        public List<String> problems() {
            return function instanceof HostUpkeep upkeep ? upkeep.problems() : List.of();
        }
    }
}
