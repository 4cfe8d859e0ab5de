package io.lumeo.common.json;

import io.lumeo.problem.SerializationProxy;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// Replaces a record component in JSON with the fields of a [SerializationProxy]. The proxy has a
/// static method `of`, which takes the enclosing record or else the component.
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface JsonFields {
  /// The record class of the proxy.
  Class<? extends SerializationProxy<?>> value();
}
