package io.lumeo.common.json;

import io.lumeo.problem.SerializationProxy;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// Names the subtypes that a sealed interface had in earlier releases. They are read and converted,
/// but never written.
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface FormerSubtypes {
  /// The sealed interface of their records.
  Class<? extends SerializationProxy<?>> value();
}
