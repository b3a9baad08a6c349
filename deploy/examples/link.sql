ALTER TABLE users ADD issuer text, ADD subject text, ADD UNIQUE (issuer, subject);

-- user_of finds, links or adds the row of the person in an ID token.
CREATE FUNCTION user_of(claims jsonb, OUT me users) LANGUAGE plpgsql AS $$
DECLARE
  iss text := claims->>'iss';
  sub text := claims->>'sub';
  customer bigint := claims->'organization'->>'reference_id';
  verified text := CASE WHEN claims->>'email_verified' = 'true' THEN claims->>'email' END;
BEGIN
  SELECT * INTO me FROM users WHERE issuer = iss AND subject = sub;
  IF FOUND AND coalesce(me.id::text = claims->>'reference_id', true) THEN RETURN; END IF;
  SELECT * INTO me FROM users WHERE customer_id = customer
    AND coalesce(id::text = claims->>'reference_id', subject IS NULL AND lower(email) = lower(verified)) FOR UPDATE;
  IF FOUND THEN
    UPDATE users SET issuer = NULL, subject = NULL WHERE issuer = iss AND subject = sub;
    UPDATE users SET issuer = iss, subject = sub WHERE id = me.id;
  ELSIF NOT EXISTS (SELECT FROM users WHERE issuer = iss AND subject = sub) THEN
    INSERT INTO users (customer_id, email, name, issuer, subject) -- and your other required columns
      VALUES (customer, verified, coalesce(claims->>'name', ''), iss, sub) ON CONFLICT DO NOTHING;
  END IF;
  SELECT * INTO STRICT me FROM users WHERE issuer = iss AND subject = sub;
END $$;
