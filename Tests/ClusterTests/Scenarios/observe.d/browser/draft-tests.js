import { fromText, toText } from "/page/content.js";
import { withPasswords, withoutPasswords } from "/page/draft-passwords.js";
import { equal } from "./check.js";

function reloaded(text, deployed = "", deployedNow = deployed) {
  const saved = withoutPasswords(fromText(text), fromText(deployed));
  equal(atob(saved).includes("hush"), false);
  return toText(withPasswords(saved, fromText(deployedNow)).data).replace(/:\?the draft[^}]*/g, "");
}

export default {
  "a password becomes a variable, and its line keeps the rest"() {
    const cases = [
      ["  DB_PASSWORD: hush # zwölf\r\n", "  DB_PASSWORD: ${DB_PASSWORD} # zwölf\r\n"],
      ['  "API_KEY": "#hush # hush"', '  "API_KEY": "${API_KEY}"'],
      ["  - 'A_TOKEN=hush'\n  - A_TOKEN=*hush", "  - 'A_TOKEN=${A_TOKEN}'\n  - A_TOKEN=${A_TOKEN_2}"],
      ["PASS: hush\nURL: pg://me:hush@db/a", "PASS: ${PASS}\nURL: pg://me:${PASS}@db/a"],
      ['a: {PASS: hush, "A_KEY": "hush,2"}', "a: {PASS: '${PASS}', \"A_KEY\": \"${A_KEY}\"}"],
      ['a: [B=1, PASS=hush, "A_KEY=hush,2"]', "a: [B=1, 'PASS=${PASS}', \"A_KEY=${A_KEY}\"]"],
      ['PASS: &shared "hush"', 'PASS: &shared "${PASS}"'],
      ["A: $SECRET\nSECRET: hush", "A: $SECRET\nSECRET: ${SECRET_2}"],
    ];
    for (const [text, wanted] of cases) equal(reloaded(text), wanted);
  },

  "what only refers to a password stays"() {
    const text = ["PASSWORD: ${A}", "PASSWORD_FILE: a", "TLS_KEY: /run/secrets/a", "db_password: {external: true}",
      'EMPTY_PASSWORD: "yes"', 'PASSWORD: ""', "URL: pg://me:$A@db:5432/a", "a: {PASS: *b, A_KEY: $A}",
      '- "secret-env=A=a,PASS=db"', "PASS: db", "secrets:", "  db: {}"].join("\n");
    equal(reloaded(text), text);
  },

  "a deployed password comes back from the deployed file, if that is still there"() {
    const deployed = "A_KEY: hush1\nB_KEY: hush2";
    equal(reloaded("B_KEY: hush2\nA_KEY: hush3", deployed), "B_KEY: hush2\nA_KEY: ${A_KEY}");
    equal(reloaded("B_KEY: hush2", deployed, ""), "B_KEY: ${B_KEY}");
  },
};
