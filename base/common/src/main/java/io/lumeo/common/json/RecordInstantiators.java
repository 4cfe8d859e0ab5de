package io.lumeo.common.json;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.deser.ValueInstantiator;
import tools.jackson.databind.deser.std.StdValueInstantiator;
import tools.jackson.databind.introspect.AnnotatedConstructor;
import tools.jackson.databind.module.SimpleValueInstantiators;

/// Makes Jackson call the constructors of records by reflection. Its own method handles generate
/// several classes for each signature, which would take a fifth of a command's time.
final class RecordInstantiators extends SimpleValueInstantiators {
  private static final long serialVersionUID = 1;

  @Override
  public ValueInstantiator modifyValueInstantiator(
      DeserializationConfig config, BeanDescription.Supplier type, ValueInstantiator instantiator) {
    return type.getBeanClass().isRecord()
            && instantiator instanceof StdValueInstantiator standard
            && standard.getWithArgsCreator() instanceof AnnotatedConstructor creator
        ? new Reflective(standard, creator.getAnnotated())
        : instantiator;
  }

  private static final class Reflective extends StdValueInstantiator {
    private final Constructor<?> constructor;

    Reflective(StdValueInstantiator standard, Constructor<?> constructor) {
      super(standard);
      this.constructor = constructor;
      constructor.setAccessible(true);
    }

    @Override
    public Object createFromObjectWith(DeserializationContext context, Object[] arguments) {
      try {
        return constructor.newInstance(arguments);
      } catch (ReflectiveOperationException e) {
        var cause = e instanceof InvocationTargetException thrown ? thrown.getTargetException() : e;
        if (cause instanceof Error error) {
          throw error;
        }
        return context.handleInstantiationProblem(
            _valueClass, arguments, rewrapCtorProblem(context, cause));
      }
    }
  }
}
