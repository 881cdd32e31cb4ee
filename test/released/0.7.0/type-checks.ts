type Keys<Type> = Type extends unknown ? keyof Type : never;

/** Does not compile if the type lacks one of the members. */
export type Has<Type, Member extends Keys<Type>> = [Type, Member];

/** Does not compile if the type excludes one of the values. */
export type Accepts<Type, Value extends Type> = [Type, Value];
