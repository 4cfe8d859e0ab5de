package io.lumeo.common.json;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.Nulls;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.PropertyName;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedParameter;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;
import tools.jackson.databind.introspect.VirtualAnnotatedMember;
import tools.jackson.databind.introspect.VisibilityChecker;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.VirtualBeanPropertyWriter;
import tools.jackson.databind.util.SimpleBeanPropertyDefinition;

/// Tells Jackson what the declaration of a record says without annotations: a component that is not
/// `@Nullable` is required, and a sealed interface is a tagged union.
final class RecordIntrospector extends JacksonAnnotationIntrospector {
  private static final long serialVersionUID = 1;

  private final boolean requiresEveryField;

  /// @param requiresEveryField whether nullable fields and collections must be present, too
  RecordIntrospector(boolean requiresEveryField) {
    this.requiresEveryField = requiresEveryField;
  }

  /// The getters of other classes are not data, and may be secrets.
  @Override
  public VisibilityChecker findAutoDetectVisibility(
      MapperConfig<?> config, AnnotatedClass type, VisibilityChecker checker) {
    return type.getRawType().isRecord()
        ? checker.withScalarConstructorVisibility(JsonAutoDetect.Visibility.NONE)
        : checker.with(JsonAutoDetect.Visibility.NONE);
  }

  @Override
  public @Nullable Boolean hasRequiredMarker(MapperConfig<?> config, AnnotatedMember member) {
    return component(member)
        .map(component ->
            requiresEveryField
                ? !JsonTypes.isOmittedIfNull(component)
                : !JsonTypes.isOptional(component))
        .orElse(null);
  }

  @Override
  public JsonSetter.Value findSetterInfo(MapperConfig<?> config, Annotated member) {
    var declared = super.findSetterInfo(config, member);
    return component(member)
        .map(component -> declared.withValueNulls(nullsOf(component)))
        .orElse(declared);
  }

  private Nulls nullsOf(RecordComponent component) {
    if (JsonTypes.isNullable(component)) {
      return Nulls.SET;
    }
    return JsonTypes.isOptional(component) && !requiresEveryField ? Nulls.AS_EMPTY : Nulls.FAIL;
  }

  /// The component of a parameter of a canonical constructor, if it is a field.
  private static Optional<RecordComponent> component(Annotated member) {
    return member instanceof AnnotatedParameter parameter
            && parameter.getMember() instanceof Constructor<?> constructor
            && constructor.getDeclaringClass().isRecord()
        ? Optional.of(constructor.getDeclaringClass().getRecordComponents())
            .filter(components -> components.length == constructor.getParameterCount())
            .map(components -> components[parameter.getIndex()])
            .filter(component -> !JsonTypes.isUnwrapped(component))
        : Optional.empty();
  }

  @Override
  public JsonTypeInfo.@Nullable Value findPolymorphicTypeInfo(
      MapperConfig<?> config, Annotated member) {
    return config instanceof DeserializationConfig
            && member instanceof AnnotatedClass type
            && isTagged(type.getRawType())
        ? JsonTypeInfo.Value.construct(
            JsonTypeInfo.Id.NAME,
            JsonTypeInfo.As.EXISTING_PROPERTY,
            JsonRecordMapper.TYPE,
            null,
            /* idVisible= */ false,
            /* requireTypeIdForSubtypes= */ false,
            null)
        : null;
  }

  private static boolean isTagged(Class<?> type) {
    boolean isUnion =
        type.isRecord()
            ? JsonTypes.typeName(type).isPresent()
            : type.isSealed() && JsonTypes.subtypes(type).stream().allMatch(Class::isRecord);
    return isUnion && JsonTypes.serializedType(type) == type;
  }

  @Override
  public @Nullable String findTypeName(MapperConfig<?> config, AnnotatedClass type) {
    return type.getRawType().isRecord() ? JsonTypes.typeName(type.getRawType()).orElse(null) : null;
  }

  /// Jackson's own type ID is written only where the declared type is known, so not in a list or
  /// tree of objects.
  @Override
  public void findAndAddVirtualProperties(
      MapperConfig<?> config, AnnotatedClass type, List<BeanPropertyWriter> properties) {
    var name = findTypeName(config, type);
    if (name != null) {
      var text = config.constructType(String.class);
      var member = new VirtualAnnotatedMember(type, type.getRawType(), JsonRecordMapper.TYPE, text);
      var property =
          SimpleBeanPropertyDefinition.construct(
              config, member, PropertyName.construct(JsonRecordMapper.TYPE));
      properties.addFirst(new TypeWriter(property, type, text, name));
    }
  }

  private static final class TypeWriter extends VirtualBeanPropertyWriter {
    private final String typeName;

    TypeWriter(BeanPropertyDefinition property, AnnotatedClass owner, JavaType text, String name) {
      super(property, owner.getAnnotations(), text);
      this.typeName = name;
    }

    @Override
    protected Object value(Object record, JsonGenerator out, SerializationContext context) {
      return typeName;
    }

    @Override
    public VirtualBeanPropertyWriter withConfig(
        MapperConfig<?> config,
        AnnotatedClass owner,
        BeanPropertyDefinition property,
        JavaType type) {
      return this;
    }
  }
}
