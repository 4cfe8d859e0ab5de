package io.lumeo.common.json;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.Map;
import java.util.function.Supplier;

/// Gives the JSON Schema of a record component whose Java type does not describe it.
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface JsonSchema {
  /// A record without components. Its simple name is the name of the schema.
  Class<? extends Supplier<Map<String, Object>>> value();
}
