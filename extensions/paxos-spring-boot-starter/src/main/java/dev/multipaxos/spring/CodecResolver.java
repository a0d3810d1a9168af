package dev.multipaxos.spring;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.codecs.Json;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.Base64;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.ResolvableType;
import tools.jackson.core.type.TypeReference;

/** Finds the codecs for a state machine's type arguments: a matching bean if there is one, and JSON otherwise. */
final class CodecResolver {
    private static final String LOCK_STATE_MACHINE = "dev.multipaxos.locks.LockStateMachine";

    private CodecResolver() {}

    static <C, R> PaxosNode.Builder<C, R> builder(StateMachine<C, R> machine, BeanFactory beans) {
        Class<?> target = ProxiedStateMachine.target(machine).getClass();
        ResolvableType type = ResolvableType.forClass(StateMachine.class, target);
        if (type.hasUnresolvableGenerics()) {
            throw new IllegalStateException("cannot determine the command and result types of " + target.getName()
                    + "; implement StateMachine with concrete types, or declare a PaxosNode bean");
        }
        boolean isLocks = target.getName().equals(LOCK_STATE_MACHINE);
        return PaxosNode.builder(
                ProxiedStateMachine.callable(machine),
                codec(type.getGeneric(0), isLocks, beans),
                codec(type.getGeneric(1), isLocks, beans));
    }

    private static <T> Codec<T> codec(ResolvableType type, boolean isLocks, BeanFactory beans) {
        return beans.<Codec<T>>getBeanProvider(ResolvableType.forClassWithGenerics(Codec.class, type))
                .getIfAvailable(() -> isLocks ? locks() : json(type));
    }

    /**
     * Returns the equivalent of {@code LockStateMachine.CODEC}. The codec also reads the JSON strings that earlier
     * versions of the starter stored. No lock message starts with a quote.
     */
    @SuppressWarnings("unchecked") // The commands and results of LockStateMachine are byte arrays.
    private static <T> Codec<T> locks() {
        return (Codec<T>) Codec.<byte[]>of(
                bytes -> bytes,
                bytes -> bytes.length > 1 && bytes[0] == '"'
                        ? Base64.getDecoder().decode(Arrays.copyOfRange(bytes, 1, bytes.length - 1))
                        : bytes);
    }

    private static <T> Codec<T> json(ResolvableType type) {
        if (type.toClass() == Bytes.class || type.toClass() == Object.class) {
            throw new IllegalStateException(
                    "JSON is not a suitable default for " + type + "; declare a Codec<" + type + "> bean");
        }
        return Json.codec(new TypeReference<T>() {
            @Override
            public Type getType() {
                return resolve(type).getType();
            }
        });
    }

    /**
     * Replaces the type variables of generic base classes with their actual types. Jackson would treat an unresolved
     * variable as Object.
     */
    private static ResolvableType resolve(ResolvableType type) {
        ResolvableType[] arguments =
                Stream.of(type.getGenerics()).map(CodecResolver::resolve).toArray(ResolvableType[]::new);
        return arguments.length == 0
                ? ResolvableType.forClass(type.toClass())
                : ResolvableType.forClassWithGenerics(type.toClass(), arguments);
    }
}
