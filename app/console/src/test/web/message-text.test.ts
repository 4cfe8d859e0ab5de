import { expect, test } from 'vitest';
import type { Message } from '../../main/web/api/model.ts';
import { localized, messageOf } from '../../main/web/message-text.ts';

const verbatim = (text: string): Message => ({ text, template: null, arguments: [] });
const message = (template: string | null, ...values: Message[]): Message => ({ text: 'English', template, arguments: values });

test('a message is translated by its template, and so are its arguments', () => {
  const step = message("take snapshot '%s' of '%s'", verbatim('day'), verbatim('db'));
  const steps = message('would %s', message(null, step, message(', '), message('compress the dump')));
  expect(localized(steps, 'zh-CN')).toEqual({ text: '将为“db”创建快照“day”，压缩转储文件' });
  expect(localized(steps, 'en')).toEqual({ text: 'English', lang: 'en' });
});

test('a name is never translated or expanded', () => {
  const step = message("clone '%s' as '%s'", verbatim('snapshot'), verbatim('{1}$&'));
  expect(localized(step, 'zh-CN').text).toBe('把“snapshot”克隆为“{1}$&”');
});

test('a text without a known template stays English', () => {
  expect(localized(message('constructor'), 'zh-CN')).toEqual({ text: 'English', lang: 'en' });
  expect(localized(messageOf('this cannot be undone', []), 'zh-CN')).toEqual({ text: 'this cannot be undone', lang: 'en' });
});
