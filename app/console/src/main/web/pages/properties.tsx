import { useState } from 'react';
import { useResource } from '../api/live.ts';
import type { Property, PropertyDefinition } from '../api/model.ts';
import type { Closing } from '../components/dialog.tsx';
import { Check, Choice, Opener, TextField } from '../components/dialog.tsx';
import { Section } from '../components/page.tsx';
import { PlanDialog } from '../components/plan-dialog.tsx';
import { Fact, Facts } from '../components/widgets.tsx';
import { useMessages } from '../messages/index.ts';
import { translate } from '../server-text.ts';
import { useSession } from '../session.tsx';

/** The properties of volumes and pools. The server describes them, so nothing here names one. */

interface Of {
  name: string;
  /** The volume or pool, relative to /api/v1. */
  path: string;
}

function useDescription(): (definition: PropertyDefinition) => string {
  const { language } = useMessages();
  return ({ name, description }) => translate('properties', name, language) ?? description;
}

export function PropertiesSection({ name, path }: Of) {
  const { t } = useMessages();
  const describe = useDescription();
  const properties = useResource<Property[]>(`${path}/properties`).data ?? [];
  const settable = properties.filter(({ isSettable }) => isSettable);
  return (
    properties.length > 0 && (
      <Section title={t.properties.title}>
        <div className="properties">
          <Facts>
            {properties.map((each) => (
              <Fact key={each.name} name={each.name}>
                <span>{each.text || t.none}</span>
                <p className="hint">{`${describe(each.definition)} · ${t.properties.sources[each.source]}${each.rule ? t.marks.aside(each.rule) : ''}`}</p>
              </Fact>
            ))}
          </Facts>
        </div>
        {settable.length > 0 && (
          <Opener
            label={t.properties.change}
            dialog={(onClose) => <SetProperties name={name} path={path} current={settable} onClose={onClose} />}
          />
        )}
      </Section>
    )
  );
}

export function SetProperties({ name, path, current, onClose }: Of & Closing & { current: Property[] }) {
  const { t } = useMessages();
  const [given, setGiven] = useState<Record<string, string>>({});
  const shown = Object.fromEntries(current.map((each) => [each.name, each.text]));
  const properties = changedValues(
    current.map(({ definition }) => definition),
    shown,
    given,
  );
  return (
    <PlanDialog
      title={t.properties.of(name)}
      action={t.save}
      wish={properties ? { method: 'PATCH', path, body: { properties } } : null}
      onClose={onClose}
    >
      <PropertyFields
        of={current.map(({ definition }) => definition)}
        values={{ ...shown, ...given }}
        onChange={(property, text) => setGiven({ ...given, [property]: text })}
      />
    </PlanDialog>
  );
}

/** The values to send, or undefined if none has changed. An empty field stands for the default. */
export function changedValues(
  of: PropertyDefinition[],
  before: Record<string, string>,
  given: Record<string, string>,
): Record<string, string> | undefined {
  const changed = of.flatMap(({ name, defaultText }): [string, string][] => {
    const text = given[name]?.trim();
    const wanted = text === '' ? defaultText : text;
    return wanted === undefined || wanted === (before[name] ?? defaultText) ? [] : [[name, wanted]];
  });
  return changed.length > 0 ? Object.fromEntries(changed) : undefined;
}

interface FieldsProps {
  of: PropertyDefinition[];
  values: Record<string, string>;
  onChange: (name: string, text: string) => void;
}

/** A field for each property that the user may set. The server's dry run validates the text. */
export function PropertyFields({ of, values, onChange }: FieldsProps) {
  const { t, language } = useMessages();
  const describe = useDescription();
  const session = useSession();
  return of
    .filter(({ role }) => session.may(role))
    .map((definition) => {
      const { name, choices, syntax, defaultText } = definition;
      const field = {
        label: describe(definition),
        value: values[name] ?? defaultText,
        onChange: (text: string) => onChange(name, text),
      };
      if (choices.join() === 'false,true') {
        return (
          <Check
            key={name}
            label={field.label}
            value={field.value === 'true'}
            onChange={(isOn) => onChange(name, String(isOn))}
          />
        );
      }
      return choices.length > 0 ? (
        <Choice key={name} {...field} hint={name} of={choices.map((each): [string, string] => [each, each])} />
      ) : (
        <TextField
          key={name}
          {...field}
          hint={language === 'en' ? `${name}${t.marks.colon}${syntax}` : name}
          placeholder={defaultText}
        />
      );
    });
}
