import { useEffect } from 'react';
import type { Effect, Explanation } from '../api/cluster.ts';
import { useResource } from '../api/live.ts';
import type { Volume } from '../api/model.ts';
import { difference, outcomeOf } from '../cluster.ts';
import { bytes, count } from '../format.ts';
import { Line, Loaded, Section } from '../components/page.tsx';
import { State } from '../components/widgets.tsx';
import type { Located } from '../storage.ts';
import { pathOf } from '../storage.ts';
import { useMessages } from '../messages/index.ts';

/** Explains the space usage of a volume with the `explain` capability, and the effects of possible actions. */

interface Of {
  volume: Located<Volume>;
}

const TONES = { lost: 'critical', degraded: 'warning', repaired: 'good', untouched: 'quiet' } as const;

export const canExplain = ({ capabilities }: Volume): boolean => capabilities.includes('explain');

function useExplanation(volume: Located<Volume>) {
  return useResource<Explanation>(canExplain(volume) ? `${pathOf(volume)}/explanation` : null);
}

export function SpaceExplanation({ volume }: Of) {
  const { t, language } = useMessages();
  const explanation = useExplanation(volume);
  return (
    <Loaded of={explanation}>
      {({ mappedBytes, uniqueBytes, sharedBytes, debtBytes, parts, effects, diskLosses }) => (
        <>
          <Section title={t.costs.title}>
            <p className="figure">
              {bytes(uniqueBytes + sharedBytes)} <span>{t.costs.about(bytes(mappedBytes))}</span>
            </p>
            <ul className="lines">
              {parts.map(({ thin, shared, extents, replicas, heldBytes, costBytes }) => (
                <Line
                  key={`${thin} ${shared}`}
                  title={t.costs.parts[thin ? 'thin' : 'thick'][shared ? 'shared' : 'own']}
                  about={t.costs.part(count(extents, language), count(replicas, language), bytes(heldBytes))}
                >
                  <strong>{bytes(costBytes)}</strong>
                </Line>
              ))}
            </ul>
            {debtBytes > 0 && <p className="error">{t.costs.debt(bytes(debtBytes))}</p>}
          </Section>
          <div className="two">
            <Section title={t.costs.effects}>
              <ul className="lines">
                {effects.map((effect) => (
                  <EffectLine key={effect.action} effect={effect} />
                ))}
              </ul>
            </Section>
            <Section title={t.costs.losses}>
              <ul className="lines">
                {diskLosses.map((loss) => (
                  <Line
                    key={`${loss.node} ${loss.disk}`}
                    title={`${loss.node} · ${loss.disk}`}
                    about={t.costs.outcomes[outcomeOf(loss)].about}
                  >
                    <State tone={TONES[outcomeOf(loss)]}>{t.costs.outcomes[outcomeOf(loss)].title}</State>
                  </Line>
                ))}
              </ul>
            </Section>
          </div>
        </>
      )}
    </Loaded>
  );
}

/** Shows the effect of a dialog's action on the pool. */
export function EffectOf({ volume, actions }: Of & { actions: Effect['action'][] }) {
  const { t } = useMessages();
  const { data, reload } = useExplanation(volume);
  useEffect(() => void reload(), [reload]); // the page's cached data may be stale
  const effects = data?.effects.filter(({ action }) => actions.includes(action));
  return (
    effects && (
      <div>
        <h3 className="target">{t.costs.effects}</h3>
        <ul className="lines">
          {effects.map((effect) => (
            <EffectLine key={effect.action} effect={effect} />
          ))}
        </ul>
      </div>
    )
  );
}

function EffectLine({
  effect: { action, immediateBytes, eventualBytes, firstWriteBytes, refusal },
}: {
  effect: Effect;
}) {
  const { t } = useMessages();
  const sentences = [
    immediateBytes === eventualBytes
      ? eventualBytes !== 0 && t.costs.atOnce
      : t.costs.later(difference(immediateBytes)),
    firstWriteBytes !== 0 && t.costs.whenWritten(difference(firstWriteBytes)),
  ];
  return (
    <Line
      title={t.costs.actions[action]}
      about={refusal === null ? sentences.filter(Boolean).join(t.marks.afterSentence) : refusal}
    >
      <strong>{refusal === null ? difference(eventualBytes) : t.costs.refused}</strong>
    </Line>
  );
}
