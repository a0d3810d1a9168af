package dev.multipaxos.spring;

import dev.multipaxos.ManagedStateMachine;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.beans.factory.support.MergedBeanDefinitionPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;

/**
 * Keeps Spring from closing a {@link ManagedStateMachine}, as it would any {@link AutoCloseable} bean. The node closes
 * the state machine, and only the node knows when the last command or query has returned.
 */
final class ManagedStateMachineBeans implements MergedBeanDefinitionPostProcessor {
    @Override
    public void postProcessMergedBeanDefinition(RootBeanDefinition definition, Class<?> type, String name) {
        String method = definition.getDestroyMethodName();
        if (ManagedStateMachine.class.isAssignableFrom(type)
                && (method == null || method.equals(AbstractBeanDefinition.INFER_METHOD) || method.equals("close"))) {
            definition.setDestroyMethodName("");
        }
    }
}
