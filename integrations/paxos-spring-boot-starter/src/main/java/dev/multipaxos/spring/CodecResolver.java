package dev.multipaxos.spring;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.multipaxos.Codec;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.codecs.Json;
import java.lang.reflect.Type;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.ResolvableType;

/** Finds the codecs for a state machine's type arguments: a matching bean if there is one, and JSON otherwise. */
final class CodecResolver {
    private CodecResolver() {}

    static <C, R> PaxosNode.Builder<C, R> builder(StateMachine<C, R> machine, BeanFactory beans) {
        ResolvableType type = ResolvableType.forClass(StateMachine.class, machine.getClass());
        if (type.hasUnresolvableGenerics()) {
            throw new IllegalStateException("cannot determine the command and result types of "
                    + machine.getClass().getName()
                    + "; implement StateMachine with concrete types, or declare a PaxosNode bean");
        }
        return PaxosNode.builder(machine, codec(type.getGeneric(0), beans), codec(type.getGeneric(1), beans));
    }

    private static <T> Codec<T> codec(ResolvableType type, BeanFactory beans) {
        return beans.<Codec<T>>getBeanProvider(ResolvableType.forClassWithGenerics(Codec.class, type))
                .getIfAvailable(() -> json(type));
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
